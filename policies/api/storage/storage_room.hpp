#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/selector.hpp"
#include <optional>
#include <vector>

namespace troupe::policies::volumes {

/// The nodes of a CSIStorageCapacity, and their free space.
struct storage_pool {
  api::label_selector nodes;
  std::int64_t free_bytes = 0;
};

/// Where a volume for the claim can be made, by the labels of nodes; empty: the driver does not say, so anywhere.
/// Drivers whose CSIDriver has `storageCapacity` tell their room by objects of the type CSIStorageCapacity.
[[nodiscard]] std::optional<std::vector<storage_pool>>
places_with_room(const api::object& claim, const api::object* driver, const api::object_table& capacities);

} // namespace troupe::policies::volumes
