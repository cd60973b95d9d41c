#pragma once
#include "actors/proxy/hosts/host_controller.hpp"

namespace troupe::actors::ingress {

/// The controller that writes the addresses of the hosts whose proxies run into the status of Ingresses.
[[nodiscard]] traffic::host_binding status_controller();

} // namespace troupe::actors::ingress
