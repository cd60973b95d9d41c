#include "policies/api/list_index.hpp"
#include "policies/apiserver/defaulting/fill.hpp"
#include "policies/apiserver/warnings/warnings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::warnings {

namespace json = api::json;

std::string drop_double_owners(json::object& body) {
  auto* metadata = defaulting::object_in(body, "metadata");
  auto* owners = metadata ? defaulting::array_in(*metadata, "ownerReferences") : nullptr;
  if (!owners || owners->size() < 2) return {};
  json::array kept;
  std::unordered_set<std::string> seen;
  std::string doubles;
  for (auto& owner : *owners) {
    if (seen.insert(api::semantic_key(owner)).second) {
      kept.push_back(std::move(owner));
      continue;
    }
    if (!doubles.empty()) doubles += ", ";
    doubles += api::string_at(owner, {"uid"});
  }
  *owners = std::move(kept);
  if (doubles.empty()) return {};
  return fmt::format(".metadata.ownerReferences contains duplicate entries; API server dedups owner references in "
                     "1.20+, and may reject such requests as early as 1.24; please fix your requests; duplicate UID(s) "
                     "observed: {}",
                     doubles);
}

} // namespace troupe::policies::warnings
