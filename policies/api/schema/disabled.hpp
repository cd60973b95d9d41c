#pragma once
#include "policies/api/json.hpp"
#include "policies/api/resource.hpp"
#include <string>
#include <vector>

namespace troupe::policies::schema {

/// Removes the fields of disabled features (`tables/off.json`). A field that `old` has anywhere is kept, so that stored
/// objects keep working. Returns one path for each removed field: the first place where it was not empty.
std::vector<std::string> drop_disabled(const api::group_version_kind& kind, api::json::object& body,
                                       const api::json::object* old);
[[nodiscard]] inline std::string disabled_field_warning(const std::string& path) {
  return path + ": is dropped, because Troupe does not support this feature";
}

} // namespace troupe::policies::schema
