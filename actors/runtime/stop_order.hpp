#pragma once
#include "actors/runtime/backend.hpp"
#include <functional>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

/// Stops the containers of a node whose process has exited. A CSI volume can be served by another pod of the same node,
/// as with Longhorn, and its last writes need that pod. So the pods that use CSI volumes stop first, then these volumes
/// are unmounted, and then the other pods stop. `stop` returns when the given containers have exited.
void stop_volume_users_first(const std::string& data_dir, std::vector<container_record> containers,
                             const std::function<void(std::vector<container_record>)>& stop);

} // namespace troupe::actors::runtime
