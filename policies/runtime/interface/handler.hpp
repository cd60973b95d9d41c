#pragma once
#include "policies/text/error.hpp"
#include <array>
#include <map>
#include <string>
#include <string_view>

namespace troupe::policies::oci {

/// What runs containers of a runtime class, and what it can do for them.
struct runtime_handler {
  std::string name; ///< empty: the usual one
  bool recursive_read_only = false, user_namespaces = false;
};

inline constexpr std::string_view runc_program = "runc", crun_program = "crun";
/// The OCI runtimes that a handler finds by name. The list is fixed, so a RuntimeClass cannot run any program as root.
inline constexpr std::array<std::string_view, 4> runtime_programs{runc_program, crun_program, "youki", "runsc"};

/// The handlers that a node's administrator added, each with the absolute path of its OCI runtime.
using custom_handlers = std::map<std::string, std::string, std::less<>>;

/// Parses a comma-separated list of NAME=PATH.
[[nodiscard]] error_or<custom_handlers> parse_custom_handlers(std::string_view list);

/// Returns the path of a custom handler's runtime, one of `runtime_programs`, or an empty string. The empty handler
/// gives runc, which can run every container.
[[nodiscard]] std::string_view program_of_handler(std::string_view handler, const custom_handlers& custom);

} // namespace troupe::policies::oci
