#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/proxy/network/messages.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::network {

struct kernel_state {
  static inline const char* name = "routes_kernel";
};
/// Programs the kernel of the calling thread's network namespace. Must be spawned with `spawn_blocking`.
kernel_actor::behavior_type kernel(stateful<kernel_state, kernel_actor::base>* self,
                                   net::firewall::edit_scope firewall_edits);

struct hollow_kernel_state {
  static inline const char* name = "routes_hollow_kernel";
};
/// Accepts every job and does nothing.
kernel_actor::behavior_type hollow_kernel(stateful<hollow_kernel_state, kernel_actor::base>* self);

/// The kernel's programmer that the configuration asks for.
[[nodiscard]] kernel_actor spawn_kernel(caf::local_actor& parent, const environment& env, const routes_config& config);

} // namespace troupe::actors::network
