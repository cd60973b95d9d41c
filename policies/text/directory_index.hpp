#pragma once
#include <string>
#include <vector>

namespace troupe::text {

/// Returns an HTML page with a relative link to each entry. The name of a directory ends with a slash.
[[nodiscard]] std::string directory_index(const std::vector<std::string>& names);

} // namespace troupe::text
