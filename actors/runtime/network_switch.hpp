#pragma once
#include "actors/runtime/backend.hpp"
#include "actors/runtime/interface/embedded.hpp"

/// Moves a node between the built-in pod network and an external one. Everything here blocks.
namespace troupe::actors::runtime {

/// Returns whether the node last ran with the other kind of network.
[[nodiscard]] bool network_changed(const embedded_config& config);

/// Stops and removes all pods without hostNetwork. The kubelet creates them again, as it does after a reboot.
void remove_networked_pods(backend& runtime);

/// Removes what the previous network has left in the way of the new one, and records the change. Until then, a restart
/// repeats the switch.
void finish_network_switch(const embedded_config& config);

} // namespace troupe::actors::runtime
