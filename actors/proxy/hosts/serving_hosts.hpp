#pragma once
#include "actors/proxy/hosts/host_controller.hpp"

namespace troupe::actors::traffic {

/// The controller that publishes which hosts serve traffic: the Service `kube-dns` with its endpoints, the Leases of
/// hosts without a Node, and the annotations of Nodes for load balancers. It also deletes the built-in IngressClass
/// while ingress is disabled, and restores it afterwards.
[[nodiscard]] host_binding serving_hosts_controller(const std::string& dns_address);

} // namespace troupe::actors::traffic
