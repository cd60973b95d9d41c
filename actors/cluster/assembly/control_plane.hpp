#pragma once
#include "actors/apiserver/outbound/outbound.hpp"
#include "actors/apiserver/pool.hpp"
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/store/component.hpp"
#include "policies/controller_manager/certificates/signing_request.hpp"
#include <functional>
#include <memory>
#include <vector>

namespace troupe::actors::cluster {

struct api_server_parts {
  apiserver::context_ptr context;
  std::shared_ptr<apiserver::entrance> entry;
  policies::controllers::certificate_maker certificates; ///< If empty, signing requests are not signed.
  std::function<any_actor(caf::event_based_actor*)> make_registrar; ///< If null, no node can join.
  reloadable<outbound::front_proxy_credential> front_proxy{}; ///< May be empty
  std::function<any_actor(caf::event_based_actor*)> make_exporter{}; ///< If null, traces are not exported.
};

struct host_parts;

/// Returns the children of a host with the store, the API server or both, in start order.
[[nodiscard]] std::vector<supervisor::child_spec> control_plane(const cluster_config& config, const host_parts& parts);

} // namespace troupe::actors::cluster
