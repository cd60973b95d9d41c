#include "policies/api/storage/storage_room.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/storage_v1.hpp"

namespace troupe::policies::volumes {

namespace {

/// The maximum volume size takes precedence, because free space may be fragmented.
bool has_room(storagev1::csi_storage_capacity capacity, api::quantity wanted) {
  auto room = capacity.maximum_volume_size();
  if (!room) room = capacity.capacity();
  return room && *room >= wanted;
}

} // namespace

std::optional<std::vector<storage_pool>> places_with_room(const api::object& claim, const api::object* driver,
                                                          const api::object_table& capacities) {
  auto wanted = request_of(claim);
  if (!driver || !storagev1::csi_driver(*driver).spec().storage_capacity().value_or(false) || wanted.zero()) return {};
  std::vector<storage_pool> out;
  for (auto& each : capacities) {
    const storagev1::csi_storage_capacity capacity = *each;
    if (capacity.storage_class_name() != class_of(claim) || !has_room(capacity, wanted)) continue;
    const auto free = capacity.capacity().value_or(capacity.maximum_volume_size().value_or(wanted));
    if (auto nodes = api::label_selector::from(capacity.node_topology()))
      out.push_back({std::move(*nodes), free.value()});
  }
  return out;
}

} // namespace troupe::policies::volumes
