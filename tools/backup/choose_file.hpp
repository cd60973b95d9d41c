#pragma once
#include "policies/text/error.hpp"
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::tools::backup {

/// Returns the newest cluster backup among the file `names` that `is_intact` accepts. It fails if they belong to
/// several clusters or lineages, because the newest one may then come from a test restore. An empty `lineage` selects
/// all.
[[nodiscard]] error_or<std::string> choose_backup_file(const std::vector<std::string>& names, std::string_view lineage,
                                                       const std::function<bool(const std::string&)>& is_intact);

} // namespace troupe::tools::backup
