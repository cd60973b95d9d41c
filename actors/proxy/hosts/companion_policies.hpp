#pragma once
#include "actors/proxy/hosts/host_controller.hpp"

/// The controllers of the NetworkPolicies that admit built-in components.
namespace troupe::actors::traffic {

/// With an empty address, the controller only deletes the policies that it has created.
[[nodiscard]] controller::binding dns_access_controller(const std::string& address);
[[nodiscard]] host_binding ingress_access_controller();

} // namespace troupe::actors::traffic
