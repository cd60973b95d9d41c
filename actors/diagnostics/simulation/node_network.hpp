#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "net/nftables/ruleset.hpp"
#include "policies/dns/dns_answer.hpp"
#include "policies/proxy/interface/routing_table.hpp"
#include "policies/proxy/interface/ruleset.hpp"
#include "policies/proxy/wireguard/mesh.hpp"
#include <map>
#include <memory>
#include <set>

namespace troupe::actors::simulation {

/// What a node would have told its kernel and those who ask it for names.
struct network_view {
  std::map<net::nftables::frontend, net::nftables::balance> rules;
  std::shared_ptr<const policies::services::dns_index> names; ///< null before the first
  std::shared_ptr<const policies::network_policy::layout> policy_layout; ///< null: there is no table
  std::map<policies::network_policy::set_id, std::set<policies::network_policy::element>> policy_sets;
  std::shared_ptr<const policies::http_routes::routing_table> http_routes; ///< null: no proxy runs
  policies::wireguard::device_state wireguard;
};

/// Returns those of the proxy, DNS, network policies and ingress that the node runs. The real actors write to the view.
[[nodiscard]] std::vector<supervisor::child_spec> node_network(const environment_ptr& env,
                                                               const directory::directory_actor& directory,
                                                               const cluster::cluster_config& config,
                                                               const std::shared_ptr<network_view>& view);

} // namespace troupe::actors::simulation
