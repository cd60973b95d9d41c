#include "actors/cluster/assembly/traffic.hpp"
#include "actors/cluster/assembly/cleanup.hpp"
#include "actors/cluster/assembly/cloud_parts.hpp"
#include "actors/cluster/assembly/host.hpp"
#include "actors/cluster/assembly/pod_routes.hpp"
#include "actors/dns/dns.hpp"
#include "actors/kubelet/machine.hpp"
#include "actors/proxy/ingress/driver.hpp"
#include "actors/proxy/ingress/router.hpp"
#include "actors/proxy/services/kernel.hpp"
#include "actors/proxy/services/masquerade.hpp"
#include "actors/proxy/services/proxy.hpp"
#include "policies/cloud_controller/protocol.hpp"

namespace troupe::actors::cluster {

namespace {

using supervisor::child_spec;

child_spec ingress_of(const cluster_config& c, const environment_ptr& env,
                      const directory::directory_actor& directory) {
  return {
      .name = "ingress", .make = [=](caf::event_based_actor* parent) {
        auto driver = ingress::haproxy_driver(env, c.run_dir, c.ingress_http_port, c.ingress_https_port, c.uses_ipv6());
        return ingress::spawn_router(
            *parent, directory, {c.node_name, c.ingress_http_port, c.ingress_https_port, driver, c.worker, c.node_ip});
      }};
}

/// Removes the Node's report that it serves Ingresses. Controllers delete the Lease of a host without a Node.
child_spec ingress_withdrawal(const cluster_config& c, const directory::directory_actor& directory) {
  return {.name = "ingress_withdrawal", .make = [directory, name = c.node_name](caf::event_based_actor* parent) {
            auto made =
                events::spawn_annotator(*parent, directory, {name}, policies::services::ingress_ports_annotation);
            actors::notify(made, write_atom::value, std::string());
            return made;
          }};
}

proxy::proxy_config proxy_config_of(const cluster_config& c) {
  return {.instance = c.instance,
          .node_name = c.node_name,
          .service_cidr = c.service_cidr,
          .cluster_cidr = c.cluster_cidr,
          .pod_cidr = c.worker && !c.disables(component::network) ? c.pod_cidrs() : std::string(),
          .dns_address = c.dns_address,
          .node_ip = c.node_ips(),
          .own_ports = own_tcp_ports(c),
          .answers_health_checks = true,
          .has_node = c.worker,
          .health_address = c.link_address};
}

void add_proxy(std::vector<child_spec>& to, const cluster_config& c, const environment_ptr& env,
               const directory::directory_actor& directory) {
  const auto config = proxy_config_of(c);
  if (c.runs(component::proxy)) {
    to.push_back({.name = "proxy", .make = [=](caf::event_based_actor* parent) {
                    return proxy::spawn_proxy(*parent, env, directory, config);
                  }});
    return;
  }
  to.push_back(cleanup_child("proxy", env, [instance = c.instance] { return proxy::remove_rules(instance); }));
  if (!config.pod_cidr.empty())
    to.push_back({.name = "masquerade", .make = [=](caf::event_based_actor* parent) {
                    return proxy::spawn_masquerade(*parent, *env, config);
                  }});
}

child_spec dns_of(const cluster_config& c, const environment_ptr& env, const directory::directory_actor& directory) {
  const auto placement_in = [](const cluster_config& now) {
    return dns::dns_placement{now.runs(component::dns), now.runs(component::proxy)};
  };
  dns::dns_config config{.domain = c.domain, .address = c.dns_address};
  config.resolv_conf = [] { return kubelet::host_resolv_conf(); };
  config.node_ip = c.node_ip;
  config.external_network = c.disables(component::network);
  config.client_cidrs = {c.cluster_cidr, c.service_cidr};
  config.host = {c.node_name, c.worker};
  config.placement = placement_in(c);
  config.placement_of = [=](const node_list& nodes) { return placement_in(with_placement(c, nodes)); };
  return {.name = "dns",
          .make = [=](caf::event_based_actor* parent) { return dns::spawn_dns(*parent, env, directory, config); }};
}

} // namespace

std::vector<std::uint16_t> own_tcp_ports(const cluster_config& c) {
  const auto etcd = policies::cloud::parse_provider_url(c.etcd_url);
  return {c.runs(component::apiserver) ? c.api_port : std::uint16_t{0}, c.link_port, c.kubelet_port,
          etcd ? etcd->port : std::uint16_t{0}, policies::services::cluster_dns_port};
}

std::vector<child_spec> traffic_children(const cluster_config& c, const environment_ptr& env,
                                         const directory::directory_actor& directory) {
  std::vector<child_spec> out;
  if (c.runtime == runtime_kind::hollow) return out;
  if (!c.worker) out.push_back(pod_routes_child(c, env, directory));
  if (c.runs(component::ingress)) {
    out.push_back(ingress_of(c, env, directory));
  } else {
    out.push_back(cleanup_child("ingress", env, [run_dir = c.run_dir] { return ingress::purge(run_dir); }));
    if (c.worker) out.push_back(ingress_withdrawal(c, directory));
  }
  add_proxy(out, c, env, directory);
  if (c.worker && !c.disables(component::load_balancer)) out.push_back(address_speaker(c, directory));
  // It is listed even if the host does not run DNS, so that a server that is removed can drain.
  out.push_back(dns_of(c, env, directory));
  return out;
}

} // namespace troupe::actors::cluster
