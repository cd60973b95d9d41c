#include "policies/api/storage/storage_room.hpp"
#include "policies/api/storage/storage.hpp"

namespace troupe::policies::volumes {

namespace {

/// The size of the largest volume counts, where it is known: free space may be in pieces.
bool holds(const api::object& capacity, api::quantity wanted) {
  auto largest = api::string_at(capacity.body(), {"maximumVolumeSize"});
  auto room = api::quantity::parse(largest.empty() ? api::string_at(capacity.body(), {"capacity"}) : largest);
  return room && *room >= wanted;
}

} // namespace

std::optional<std::vector<api::label_selector>> places_with_room(const api::object& claim, const api::object* driver,
                                                                 const api::object_table& capacities) {
  auto wanted = request_of(claim);
  if (!driver || !api::bool_at(driver->spec(), {"storageCapacity"}) || wanted.zero()) return {};
  std::vector<api::label_selector> out;
  for (auto& each : capacities) {
    if (api::string_at(each->body(), {"storageClassName"}) != class_of(claim) || !holds(*each, wanted)) continue;
    auto nodes = api::label_selector::from_document(api::object_at(each->body(), {"nodeTopology"}));
    if (nodes) out.push_back(std::move(*nodes));
  }
  return out;
}

} // namespace troupe::policies::volumes
