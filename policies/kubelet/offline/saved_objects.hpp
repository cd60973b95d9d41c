#pragma once
#include "policies/kubelet/offline/state_file.hpp"

namespace troupe::policies::offline {

/// Returns the Node without the fields that change while nothing happens, and without its list of images.
[[nodiscard]] api::object_ptr without_heartbeats(const api::object& node);

/// Returns what may be written to disk. Of the Secrets, ConfigMaps, PVCs, PVs and checkpoints, only those that the pods
/// in `known` use are kept, whatever else the host can see.
[[nodiscard]] tables objects_to_save(tables known);

} // namespace troupe::policies::offline
