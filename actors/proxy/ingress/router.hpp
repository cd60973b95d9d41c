#pragma once
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/proxy/ingress/driver.hpp"
#include <caf/timespan.hpp>
#include <chrono>

namespace troupe::actors::ingress {

/// Follows the served Ingresses and Gateways, Services, EndpointSlices and Nodes.
using router_actor = informer::follower_actor;

struct router_config {
  std::string node_name;
  std::uint16_t http_port = 80, https_port = 443; ///< both 0: this node serves no ingresses
  driver_maker make_driver;
  bool has_node = true;  ///< false: the host has no kubelet, and reports its ports on its Lease
  std::string node_ip{}; ///< finds the Node of this machine if the host has none
  caf::timespan settle = std::chrono::milliseconds(20); ///< changes that come within it are one job
  caf::timespan check = std::chrono::seconds(2);        ///< how often it looks at the proxy, while there is one
  caf::timespan remind = std::chrono::minutes(30);      ///< events expire: what stays wrong is said again
  caf::timespan timeout = std::chrono::seconds(60);
  caf::timespan retry_min = std::chrono::milliseconds(500), retry_max = std::chrono::seconds(10);
  std::string trusted_proxies{};
  bool denies_external_names = false;
  std::vector<std::uint16_t> own_ports{}; ///< No Gateway may listen on these.
};

/// Keeps the node's proxy like the ingresses and Gateways of our classes, tells their owners what is wrong, and says
/// on the Node or Lease whether ingresses are served. Without any it has neither proxy, timer nor thread.
[[nodiscard]] router_actor spawn_router(caf::local_actor& parent, const directory::directory_actor& directory,
                                        router_config config);

} // namespace troupe::actors::ingress
