#pragma once
#include "actors/apiserver/outbound/outbound.hpp"
#include "actors/apiserver/outbound/stock_nodes.hpp"
#include "actors/apiserver/pool.hpp"
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::apiserver {

struct server_parts {
  context_ptr context;
  std::shared_ptr<entrance> entry;
  outbound::outbound_config outgoing;
  std::optional<outbound::stock_nodes_config> stock_nodes{}; ///< If unset, the server cannot connect to stock kubelets.
  child_list extensions{}; ///< Actors of other components that serve routes. They start before the workers.
};

[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory, const server_parts& parts);

} // namespace troupe::actors::apiserver
