#pragma once
#include "actors/framework/controller/controller.hpp"

namespace troupe::actors::ingress {

/// The controller that writes the addresses of the nodes whose proxies run into the status of ingresses.
[[nodiscard]] controller::binding status_controller();

} // namespace troupe::actors::ingress
