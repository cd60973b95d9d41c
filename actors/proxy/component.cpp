#include "actors/proxy/component.hpp"
#include "actors/framework/events/annotator.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/framework/supervisor/supervisor.hpp"
#include "actors/proxy/cleanup.hpp"
#include "actors/proxy/ingress/driver.hpp"
#include "actors/proxy/ingress/router.hpp"
#include "actors/proxy/network/machine.hpp"
#include "actors/proxy/network/routes.hpp"
#include "actors/proxy/network_policy/enforcer.hpp"
#include "actors/proxy/network_policy/kernel.hpp"
#include "actors/proxy/pod_routes.hpp"
#include "actors/proxy/services/kernel.hpp"
#include "actors/proxy/services/masquerade.hpp"
#include "actors/proxy/services/proxy.hpp"
#include "actors/proxy/wireguard/mesh_actor.hpp"
#include "net/cni/plugin.hpp"
#include "net/netlink/address.hpp"
#include "policies/api/hardening.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/hosts/host_table.hpp"
#include "policies/text/address_span.hpp"
#include <fmt/format.h>

namespace troupe::actors::proxy {

namespace {

using policies::cluster::component;

struct firewall_options {
  settings::joined_list edits; ///< Unset on a node that 0.3.0 or an earlier release has created
};

struct network_policy_options {
  bool disabled = false;
};

net::firewall::edit_scope edit_scope_of(const process_config& host) {
  using enum net::firewall::edit_scope;
  // Those releases edited every firewall, and the node's pod network may depend on that after each reboot.
  const auto name = host.options.get<firewall_options>().edits.value_or("all");
  return name == "none" ? none : name == "all" ? all : recognized;
}

network::routes_config routes_config_of(const process_config& host) {
  auto routes = host.options.get<network::routes_config>();
  routes.instance = host.instance;
  routes.cluster_id = host.cluster_id;
  routes.node_name = host.node_name;
  routes.node_ip = host.node_ips();
  routes.pod_cidr = host.pod_cidrs();
  routes.cluster_cidr = host.cluster_cidr;
  routes.service_cidr = host.service_cidr;
  routes.direct = host.network != "vxlan";
  routes.firewall_edits = edit_scope_of(host);
  routes.wireguard = host.uses_wireguard();
  return routes;
}

error_or<> validate_trusted_proxies(const std::string& list) {
  for (const auto entry : policies::services::comma_separated(list))
    if (entry.find('-') != std::string_view::npos || !policies::services::parse_span(entry))
      return failure(fmt::format("\"{}\" is not an IP address or a CIDR", entry));
  return {};
}

child_list ingress_children(const process_config& host, const std::vector<policies::planned_listener>& listeners,
                            const environment_ptr& env, const directory::directory_actor& directory) {
  if (host.runs(component::ingress)) {
    auto config = host.options.get<ingress::router_config>();
    if (host.options.get<policies::hardening>().is_enabled()) config.denies_external_names = true;
    config.node_name = host.node_name;
    config.has_node = host.worker;
    config.node_ip = host.node_ip;
    config.own_ports = protected_ports(listeners);
    config.own_ports.insert(config.own_ports.end(), {config.http_port, config.https_port});
    config.make_driver = ingress::haproxy_driver(env, host.run_dir,
                                                 {.directory = {},
                                                  .http_port = config.http_port,
                                                  .https_port = config.https_port,
                                                  .ipv6 = host.uses_ipv6(),
                                                  .dns_address = host.runs(component::proxy) ? host.dns_address : "",
                                                  .trusted_proxies = config.trusted_proxies},
                                                 listeners);
    return {
        {.name = "ingress", .make = [=](auto* parent) { return ingress::spawn_router(*parent, directory, config); }}};
  }
  child_list out{cleanup_child("ingress", env, [run_dir = host.run_dir] { return ingress::purge(run_dir); })};
  // This removes the Node's report that it serves Ingresses. Controllers delete the Lease of a host without a Node.
  const auto withdraw = [directory, name = host.node_name](caf::event_based_actor* parent) {
    auto annotator = events::spawn_annotator(*parent, directory, {name}, policies::services::ingress_ports_annotation);
    actors::notify(annotator, write_atom::value, std::string());
    return annotator;
  };
  if (host.worker) out.push_back({.name = "ingress_withdrawal", .make = withdraw});
  return out;
}

child_list service_children(const process_config& host, const std::vector<policies::planned_listener>& listeners,
                            const environment_ptr& env, const directory::directory_actor& directory) {
  auto config = host.options.get<proxy_config>();
  config.instance = host.instance;
  config.node_name = host.node_name;
  config.service_cidr = host.service_cidr;
  config.cluster_cidr = host.cluster_cidr;
  config.pod_cidr = host.worker && !host.disables(component::network) ? host.pod_cidrs() : std::string();
  config.dns_address = host.dns_address;
  config.node_ip = host.node_ips();
  config.own_ports = protected_ports(listeners);
  config.awaits_dns = host.runs(component::dns);
  config.answers_health_checks = true;
  config.has_node = host.worker;
  config.health_address = host.link_address;
  if (host.runs(component::apiserver)) config.api_port = host.api_port;
  config.is_host_address = [](const text::ip_address& ip) {
    const auto all = net::netlink::addresses();
    return !ip.loopback() && (!all || std::ranges::count(*all, ip, &net::netlink::address::ip) > 0);
  };
  config.host_addresses = [] {
    std::set<text::ip_address> out;
    if (const auto all = net::netlink::addresses())
      for (const auto& each : *all)
        if (!each.ip.link_local()) out.insert(each.ip);
    return out;
  };
  if (const auto& router = host.options.get<ingress::router_config>(); host.runs(component::ingress))
    config.ingress_ports = {router.http_port, router.https_port};
  if (host.runs(component::proxy))
    return {{.name = "proxy", .make = [=](auto* parent) { return spawn_proxy(*parent, env, directory, config); }}};
  child_list out{cleanup_child("proxy", env, [instance = host.instance] { return remove_rules(instance); })};
  if (!config.pod_cidr.empty())
    out.push_back(
        {.name = "masquerade", .make = [=](auto* parent) { return spawn_masquerade(*parent, *env, config); }});
  return out;
}

supervisor::child_spec wireguard_of(const process_config& host, const environment_ptr& env,
                                    const directory::directory_actor& directory) {
  const wireguard::device_config device{host.instance, host.node_ip, host.data_dir + "/pki/wireguard.key",
                                        policies::network::parse_subnets(host.pod_cidrs()),
                                        policies::network::parse_subnets(host.cluster_cidr)};
  return {.name = "wireguard", .make = [=](caf::event_based_actor* parent) {
            return wireguard::spawn_mesh(*parent, directory, host.node_id, host.node_name,
                                         wireguard::spawn_device(*parent, *env, device), host.cluster_cidr);
          }};
}

supervisor::child_spec network_policies_of(const process_config& host, const environment_ptr& env,
                                           const directory::directory_actor& directory) {
  net::policy_table::table_config table{host.instance, net::cni::bridge_name(host.instance), host.pod_cidrs(),
                                        host.dns_address};
  table.cluster_cidr = host.cluster_cidr;
  table.families = policies::services::families_in(host.cluster_cidr);
  if (host.disables(component::network)) {
    table.bridge = "cni0";  // The default of Flannel and of the bridge plugin
    table.pod_cidr.clear(); // A plugin with its own IPAM may use these addresses on other nodes.
  }
  const bool disabled = host.options.get<network_policy_options>().disabled;
  return {.name = "network_policy", .make = [=, name = host.node_name](caf::event_based_actor* parent) {
            auto kernel = network_policy::real_kernel(env, table);
            const auto has_table = [instance = table.instance] { return network_policy::has_table(instance); };
            return network_policy::spawn_enforcer(*parent, directory, {name, kernel, has_table, disabled});
          }};
}

} // namespace

void declare_settings(settings::table& table) {
  auto& router = table.edit<ingress::router_config>();
  table.section(settings::help_group::ports, settings::scope::cluster, {component::ingress});
  table.add("ingress-http-port", "PORT", &router.http_port, "HTTP port for Ingresses; 0 disables it");
  table.add("ingress-https-port", "PORT", &router.https_port, "HTTPS port for Ingresses; 0 disables it");
  table.constrain([&router] { return policies::check_ingress_ports(router.http_port, router.https_port); });
  table.section(settings::help_group::network, settings::scope::cluster, {component::ingress});
  table
      .add("ingress-trusted-proxies", "LIST", &router.trusted_proxies,
           "Addresses and CIDRs of proxies whose X-Forwarded-For, -Proto and -Port headers Ingresses trust")
      .check(validate_trusted_proxies);
  table.add("ingress-deny-external-names", "", &router.denies_external_names,
            "Keep Ingresses from reaching other namespaces and hosts through ExternalName Services or auth-url");
  table.section(settings::help_group::network, settings::scope::cluster, {component::kubelet});
  table.add("disable-network-policy", "", &table.edit<network_policy_options>().disabled,
            "Do not enforce NetworkPolicies, because a CNI plugin such as Cilium or Calico does");
  table.section(settings::help_group::network, settings::scope::host);
  table
      .add("firewall-edits", "SCOPE", &table.edit<firewall_options>().edits,
           "Host firewalls that Troupe opens for pod traffic: recognized (the default: ufw, firewalld and Docker), all "
           "or none")
      .check([](const std::string& scope) {
        return settings::require(scope == "recognized" || scope == "all" || scope == "none",
                                 scope + " is not one of recognized, all and none");
      })
      .persist(settings::persistence::saved, "firewallEdits");
}

void apply_new_node_defaults(process_config& host) {
  if (auto& edits = host.options.edit<firewall_options>().edits; !edits) edits = "recognized";
}

child_list make_children(const process_config& host, const std::vector<policies::planned_listener>& listeners,
                         const environment_ptr& env, const directory::directory_actor& directory) {
  child_list out;
  if (!host.worker) out.push_back(pod_routes_child(host.node_id, routes_config_of(host), env, directory));
  add_children(out, ingress_children(host, listeners, env, directory));
  add_children(out, service_children(host, listeners, env, directory));
  return out;
}

child_list make_pod_network(const process_config& host, const environment_ptr& env,
                            const directory::directory_actor& directory) {
  auto routes = routes_config_of(host);
  routes.external_network = host.disables(component::network);
  if (host.runs(component::apiserver)) routes.api_port = host.api_port;
  child_list out{
      {.name = "routes", .make = [=](auto* parent) { return network::spawn_routes(*parent, env, directory, routes); }}};
  if (host.uses_wireguard()) out.push_back(wireguard_of(host, env, directory));
  out.push_back(network_policies_of(host, env, directory));
  return out;
}

} // namespace troupe::actors::proxy
