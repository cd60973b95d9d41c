#include "policies/framework/metrics/health_slis.hpp"
#include "policies/framework/metrics/exposition.hpp"

namespace troupe::policies::metrics {

std::string health_slis(const std::vector<health_sample>& current, const std::vector<health_sample>& totals) {
  exposition out;
  out.family("kubernetes_healthcheck", "gauge", "[STABLE] Whether a health check passes.");
  for (const auto& each : current)
    out.add({{"name", each.check}, {"type", each.endpoint}}, each.passed ? 1 : 0);
  out.family("kubernetes_healthchecks_total", "counter", "[STABLE] Number of health checks that ran, by result.");
  for (const auto& each : totals)
    out.add({{"name", each.check}, {"status", each.passed ? "success" : "error"}, {"type", each.endpoint}}, each.count);
  return std::move(out).text();
}

} // namespace troupe::policies::metrics
