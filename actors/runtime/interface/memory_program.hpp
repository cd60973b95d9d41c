#pragma once
#include "net/process/fd.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>

namespace troupe::actors::runtime {

/// An executable in sealed memory. It runs on hosts whose /run is mounted with noexec, and a container that reaches it
/// through /proc cannot change it.
class memory_program {
public:
  memory_program(const char* name, std::string_view bytes);
  /// Creates or replaces a symbolic link that runs it, and gives the process its name.
  [[nodiscard]] error_or<> link_from(const std::string& path) const;

private:
  net::process::fd memory_;
  error_or<> created_;
};

} // namespace troupe::actors::runtime
