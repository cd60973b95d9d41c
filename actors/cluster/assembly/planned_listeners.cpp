#include "actors/cluster/assembly/planned_listeners.hpp"
#include "actors/store/component.hpp"
#include "actors/store/etcd/listener.hpp"
#include "policies/api/services/host_ports.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/framework/kubelet_port.hpp"

namespace troupe::actors::cluster {

std::vector<policies::planned_listener> planned_listeners(const cluster_config& config) {
  using policies::listener_kind;
  constexpr const char* loopback = "127.0.0.1";
  const auto& address = config.link_address;
  std::vector<policies::planned_listener> out{{listener_kind::link, address, config.link_port}};
  if (config.runs(component::apiserver))
    out.push_back({listener_kind::api_server, config.api_listener().address, config.api_port});
  if (const auto endpoint = etcd::parse_endpoint(config.options.get<store::etcd_options>().listen);
      endpoint && config.running().has_all(policies::cluster::trusted_components))
    out.push_back({listener_kind::etcd, endpoint->host == "localhost" ? loopback : endpoint->host,
                   config.etcd_port != 0 ? config.etcd_port : endpoint->port});
  if (config.worker)
    out.push_back({listener_kind::kubelet, address,
                   config.kubelet_port != 0 ? config.kubelet_port : policies::default_kubelet_port});
  // The cluster can place the DNS server here at any time, without a restart.
  out.push_back({listener_kind::dns, config.node_ip, policies::services::cluster_dns_port});
  if (config.runs(component::proxy)) {
    out.push_back({listener_kind::proxy_health, address, policies::services::proxy_health_port});
    out.push_back({listener_kind::proxy_metrics, loopback, policies::services::proxy_metrics_port});
  }
  return out;
}

} // namespace troupe::actors::cluster
