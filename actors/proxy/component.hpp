#pragma once
#include "actors/framework/settings/component.hpp"
#include "policies/framework/listeners.hpp"

namespace troupe::actors::proxy {

void declare_settings(settings::table& table);
/// Saves the defaults that differ from the behavior of earlier releases, so that only new nodes get them.
void apply_new_node_defaults(process_config& host);

/// Returns the Service proxy and the ingress router if the host runs them, and otherwise children that clean up after
/// them. These children follow the placement. Ingresses and Services never get a port of the node's `listeners`.
[[nodiscard]] child_list make_children(const process_config& host,
                                       const std::vector<policies::planned_listener>& listeners,
                                       const environment_ptr& env, const directory::directory_actor& directory);
/// Returns the routes and NetworkPolicies of a node that runs containers. They start before its runtime, because the
/// MTU of pods depends on the routes.
[[nodiscard]] child_list make_pod_network(const process_config& host, const environment_ptr& env,
                                          const directory::directory_actor& directory);
/// Returns the controllers for DNS, Ingresses and Gateways. Those of a disabled component only remove what it has
/// written.
[[nodiscard]] child_list make_controllers(const process_config& host, const environment_ptr& env,
                                          const directory::directory_actor& directory);

} // namespace troupe::actors::proxy
