#pragma once
#include "policies/api/time.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/ip.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::services {

struct proxy_health {
  api::time_point last_updated{};
  std::optional<api::time_point> pending_since{}; ///< The time of the oldest change that the kernel does not have yet.
  bool node_eligible = true;
  std::vector<text::ip_family> families{text::ip_family::ipv4};
};

/// Returns false for a node that is about to be removed, so that load balancers drain it.
[[nodiscard]] bool is_eligible_for_traffic(corev1::node node);

struct proxy_health_response {
  int code = 200;
  std::string body;
};

/// The response of kube-proxy's /healthz, or with `liveness_only` that of /livez, which ignores the node.
[[nodiscard]] proxy_health_response report_health(const proxy_health& health, bool liveness_only, api::time_point now);

} // namespace troupe::policies::services
