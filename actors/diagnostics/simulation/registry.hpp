#pragma once
#include "actors/cluster/join/messages.hpp"
#include "actors/diagnostics/simulation/host.hpp"
#include "net/certificates/key.hpp"

/// The registrar of a simulated control-plane node, and who speaks to it.
namespace troupe::actors::simulation {

/// Makes the production actor. Its clock and chance are those of the node.
[[nodiscard]] std::function<caf::actor(caf::event_based_actor*)>
registrar_of(const cluster::cluster_config& node, const environment_ptr& env,
             const directory::directory_actor& directory);

/// Asks it as the cluster's administrator would; `done` runs with the answer, or null when there was none in `limit` or
/// the process ended before.
void ask_registrar(host& where, join::question what, caf::timespan limit,
                   std::function<void(const join::answer*)> done);

/// The key of a node that is to join: what the store keeps of it is the same in every run.
[[nodiscard]] net::certificates::key key_of(std::uint64_t number);

} // namespace troupe::actors::simulation
