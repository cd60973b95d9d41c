#pragma once
#include "policies/kubelet/offline/state_file.hpp"

namespace troupe::policies::offline {

/// Returns the Node without the fields that change while nothing happens, and without its list of images.
[[nodiscard]] api::object_ptr without_heartbeats(const api::object& node);

/// Returns what may be written to disk. Of the Secrets, ConfigMaps, PVCs, PVs and checkpoints, only those that the pods
/// in `known` use are kept, whatever else the host can see.
[[nodiscard]] tables objects_to_save(tables known);

/// Whether `saved` is still safe to start from if `current` cannot be written. That is so while only checkpoints have
/// changed, as they do on a node that is offline, and no pod has finished.
[[nodiscard]] bool may_keep_saved(tables saved, tables current);

} // namespace troupe::policies::offline
