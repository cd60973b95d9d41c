#pragma once
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::cloud {

struct cloud_options {
  std::string provider = "builtin"; ///< "builtin", "none", "external", or a URL
  std::string pool;                 ///< Addresses of the built-in load balancer. If empty, it uses those of the nodes.
};

void declare_settings(settings::table& table);

/// Returns the cloud controller and its provider, or nothing if there is no provider.
[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory);
/// If the built-in load balancer is disabled, a controller removes what it has written.
[[nodiscard]] child_list make_controllers(const process_config& host, const environment_ptr& env,
                                          const directory::directory_actor& directory);
/// Returns the child that announces the addresses of load balancers on a node's network.
[[nodiscard]] supervisor::child_spec address_speaker(const process_config& host,
                                                     const directory::directory_actor& directory);

/// With a cloud provider, a new node is tainted until the provider has initialized it.
[[nodiscard]] std::vector<std::string> registration_taints(const process_config& host);

} // namespace troupe::actors::cloud
