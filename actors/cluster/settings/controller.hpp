#pragma once
#include "actors/cluster/join/context.hpp"

namespace troupe::actors::cluster {

/// Rolls out the cluster's settings. Each API server host runs one, and they share nothing but the store. The registrar
/// authorizes these requests and passes them on:
///   GET    settings        returns the values and the state of each host
///   POST   settings        changes values
///   DELETE settings        discards a rollout record that cannot be read
///   POST   settings/sync   takes a host's report, and returns its values
using settings_actor = caf::typed_actor<caf::replies_to<call_atom, shared<join::question>>::with<shared<join::answer>>,
                                        caf::reacts_to<nodes_atom, shared<node_list>>,
                                        caf::reacts_to<changed_atom, shared<informer::update>>>;

[[nodiscard]] settings_actor spawn_settings_controller(caf::local_actor& parent, const environment_ptr& env,
                                                       const directory::directory_actor& directory,
                                                       std::uint64_t node_id, const shards::cipher_ptr& cipher);

/// Passes a request to this host's controller.
task<join::answer> call_settings_controller(const join::registrar_context& context, const join::question& request);

} // namespace troupe::actors::cluster

namespace troupe::actors::roles {
inline const typed_role<cluster::settings_actor> settings_controller{"settings"};
} // namespace troupe::actors::roles
