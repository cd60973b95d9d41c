#include "policies/cluster/config_rules.hpp"
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

/// Kubelets renew their Lease every 10 seconds, and a renewal can be late.
constexpr std::chrono::seconds node_monitor_grace_min{15};

/// A default port may belong to the node, such as 443 to its API server, because many clusters have no Ingresses.
std::uint16_t chosen_port(const ingress_port& port) { return port.is_default ? 0 : port.number; }

} // namespace

std::vector<config_error> violated_rules(const checked_config& config) {
  std::vector<config_error> out;
  const auto add = [&out](const error_or<>& result, bool involves_default = false) {
    if (!result) out.push_back({result.error().message(), involves_default});
  };
  const auto &http = config.ingress_http, &https = config.ingress_https;
  add(check_listener_conflicts(config.listeners));
  add(check_ingress_ports(http.number, https.number), http.is_default || https.is_default);
  add(check_ingress_ports(chosen_port(http), 0, config.listeners));
  add(check_ingress_ports(0, chosen_port(https), config.listeners));
  if (config.node_monitor_grace < node_monitor_grace_min)
    out.push_back({"node-monitor-grace-period is so short that healthy nodes would become NotReady; use at least 20s"});
  if (config.critical_shutdown_grace > config.shutdown_grace)
    out.push_back({"shutdown-grace-period-critical-pods is a part of shutdown-grace-period, so it must not be longer"});
  if (config.image_gc_low && *config.image_gc_low > config.image_gc_high)
    out.push_back({fmt::format("image-gc-low-threshold is {}, but must not exceed image-gc-high-threshold, which is {}",
                               *config.image_gc_low, config.image_gc_high)});
  return out;
}

} // namespace troupe::policies::cluster
