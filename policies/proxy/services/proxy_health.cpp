#include "policies/proxy/services/proxy_health.hpp"

namespace troupe::policies::services {

bool is_eligible_for_traffic(corev1::node node) {
  return !node.metadata().deletion_timestamp() &&
         !node.spec().taints().find_if([](auto taint) { return taint.key() == "ToBeDeletedByClusterAutoscaler"; });
}

proxy_health_response report_health(const proxy_health& health, bool liveness_only, api::time_point now) {
  constexpr auto sync_timeout = std::chrono::seconds(60);
  const bool in_sync = !health.pending_since || now - *health.pending_since < sync_timeout;
  const auto updated = api::format_time(health.last_updated), current = api::format_time(now);
  // Like kube-proxy, a healthy proxy reports a recent time even if nothing has changed.
  api::json::object body{{"lastUpdated", in_sync ? current : updated}, {"currentTime", current}, {"healthy", in_sync}};
  if (!liveness_only) body["nodeEligible"] = health.node_eligible;
  auto& status = body["status"].emplace_object();
  for (const auto family : health.families)
    status[text::name_of(family)] = api::json::object{{"lastUpdated", updated}, {"healthy", in_sync}};
  return {in_sync && (liveness_only || health.node_eligible) ? 200 : 503, api::json::serialize(body)};
}

} // namespace troupe::policies::services
