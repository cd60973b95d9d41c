#include "policies/kubelet/node/extended_resources.hpp"

namespace troupe::policies::node {

api::json::object extended_resource_changes(const api::json::object& stored, const api::json::object& own) {
  api::json::object changes;
  for (const auto* list : {api::object_at(stored, {"capacity"}), api::object_at(stored, {"allocatable"})}) {
    if (list == nullptr) continue;
    for (const auto& entry : *list) {
      const std::string_view name = entry.key();
      if (name.find('/') == name.npos || api::find(own, {"capacity", name}) != nullptr) continue;
      const auto capacity = api::string_at(stored, {"capacity", name});
      if (capacity == api::string_at(stored, {"allocatable", name})) continue;
      changes[name] = capacity.empty() ? api::json::value() : api::json::value(capacity);
    }
  }
  return changes;
}

} // namespace troupe::policies::node
