#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "policies/framework/identity.hpp"

namespace troupe::actors::cluster {

/// Publishes this host's impairments to its peers, detects peers that restart or are stuck, and ranks the hosts in
/// `env->fitness()` and in the directory. It works without the store and the disk.
[[nodiscard]] caf::actor spawn_fitness_monitor(caf::local_actor& parent, const environment_ptr& env,
                                               const directory::directory_actor& directory,
                                               const policies::cluster::node_identity& own);

} // namespace troupe::actors::cluster
