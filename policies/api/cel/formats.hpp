#pragma once
#include <string_view>

namespace troupe::policies::cel {

/// Whether strings of this `format` of a schema are checked: `uuid`, `date-time`, `ipv4`, `k8s-short-name` and so on.
/// Dashes in the name do not count.
[[nodiscard]] bool is_known_format(std::string_view name);
/// Any text has a format that is not known.
[[nodiscard]] bool has_format(std::string_view name, std::string_view text);

} // namespace troupe::policies::cel
