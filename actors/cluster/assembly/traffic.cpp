#include "actors/cluster/assembly/traffic.hpp"
#include "actors/cluster/assembly/cloud_parts.hpp"
#include "actors/dns/dns.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/proxy/ingress/driver.hpp"
#include "actors/proxy/ingress/router.hpp"
#include "actors/proxy/services/proxy.hpp"
#include "policies/cloud_controller/protocol.hpp"

namespace troupe::actors::cluster {

namespace {

using supervisor::child_spec;

child_spec ingress_of(const cluster_config& c, const environment_ptr& env,
                      const directory::directory_actor& directory) {
  return {.name = "ingress", .make = [=](caf::event_based_actor* parent) {
            auto driver = ingress::haproxy_driver(env, c.run_dir, c.ingress_http_port, c.ingress_https_port);
            return ingress::spawn_router(*parent, directory,
                                         {c.node_name, c.ingress_http_port, c.ingress_https_port, driver});
          }};
}

child_spec proxy_of(const cluster_config& c, const environment_ptr& env, const directory::directory_actor& directory) {
  const proxy::proxy_config config{.instance = c.instance,
                                   .node_name = c.node_name,
                                   .service_cidr = c.service_cidr,
                                   .cluster_cidr = c.cluster_cidr,
                                   .pod_cidr = c.pod_cidr,
                                   .dns_address = c.dns_address,
                                   .node_ip = c.node_ip,
                                   .own_ports = own_tcp_ports(c),
                                   .answers_health_checks = true};
  return {.name = "proxy",
          .make = [=](caf::event_based_actor* parent) { return proxy::spawn_proxy(*parent, env, directory, config); }};
}

child_spec dns_of(const cluster_config& c, const environment_ptr& env, const directory::directory_actor& directory) {
  dns::dns_config config{.domain = c.domain, .address = c.dns_address};
  config.resolv_conf = [] { return kubelet::host_resolv_conf(); };
  return {.name = "dns",
          .make = [=](caf::event_based_actor* parent) { return dns::spawn_dns(*parent, env, directory, config); }};
}

} // namespace

std::vector<std::uint16_t> own_tcp_ports(const cluster_config& c) {
  const auto etcd = policies::cloud::parse_provider_url(c.etcd_url);
  return {c.runs(component::apiserver) ? c.api_port : std::uint16_t{0}, c.link_port, c.kubelet_port,
          etcd ? etcd->port : std::uint16_t{0}};
}

std::vector<child_spec> traffic_children(const cluster_config& c, const environment_ptr& env,
                                         const directory::directory_actor& directory) {
  std::vector<child_spec> out;
  if (c.runtime == runtime_kind::hollow) return out;
  if (c.runs(component::ingress)) out.push_back(ingress_of(c, env, directory));
  if (c.runs(component::proxy)) out.push_back(proxy_of(c, env, directory));
  if (c.worker && !c.disables(component::load_balancer)) out.push_back(address_speaker(c, directory));
  if (c.runs(component::dns)) out.push_back(dns_of(c, env, directory));
  return out;
}

} // namespace troupe::actors::cluster
