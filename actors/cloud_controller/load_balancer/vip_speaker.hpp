#pragma once
#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/framework/base/environment.hpp"

namespace troupe::actors::load_balancer {

struct vip_config {
  std::string cluster_id, node_name;
  policies::services::any_ip address{};
  presence_maker open;
};

/// Starts the actor that takes part in the election of the API's virtual IP while this host's API server can read from
/// the store. It releases the address when it stops.
[[nodiscard]] caf::actor spawn_vip_speaker(caf::actor_system& system, const environment_ptr& env,
                                           const directory::directory_actor& directory, vip_config config);

} // namespace troupe::actors::load_balancer
