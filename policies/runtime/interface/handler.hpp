#pragma once
#include <array>
#include <string>
#include <string_view>

namespace troupe::policies::oci {

/// What runs containers of a runtime class, and what it can do for them.
struct runtime_handler {
  std::string name; ///< empty: the usual one
  bool recursive_read_only = false, user_namespaces = false;
};

inline constexpr std::string_view default_program = "runc";
/// Programs with the commands of runc. No others: a class must not have any program of the node run as root.
inline constexpr std::array<std::string_view, 4> runtime_programs{default_program, "crun", "youki", "runsc"};

/// The program that runs containers for a RuntimeClass's handler. Empty: none that is known.
[[nodiscard]] std::string_view program_of_handler(std::string_view handler) noexcept;

} // namespace troupe::policies::oci
