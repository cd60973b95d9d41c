#pragma once
#include "net/process/process.hpp"
#include "policies/text/error.hpp"
#include <optional>

namespace troupe::net::process {

/// A program that runs while its caller does something else. Nothing here blocks, even if the program hangs in the
/// kernel and cannot be killed: it is left behind then, and reaped when it has ended by another start.
class background {
public:
  [[nodiscard]] static error_or<background> start(command_line argv, std::vector<std::string> env = {});
  background(background&& other) noexcept;
  background& operator=(background&&) = delete;
  ~background();

  /// How it ended; nothing while it runs. `out` has what it wrote to both streams.
  [[nodiscard]] std::optional<outcome> look();
  /// With all programs that it has started.
  void kill();

private:
  background(int pid, fd output) : pid_(pid), output_(std::move(output)) {}
  void drain();
  int pid_;
  fd output_;
  std::string text_;
};

} // namespace troupe::net::process
