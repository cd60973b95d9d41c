#include "actors/framework/controller/child.hpp"
#include "actors/proxy/component.hpp"
#include "actors/proxy/hosts/companion_policies.hpp"
#include "actors/proxy/hosts/serving_hosts.hpp"
#include "actors/proxy/ingress/status.hpp"
#include "actors/proxy/interface/gateways.hpp"
#include "policies/api/services/corefile.hpp"
#include "policies/proxy/hosts/dns_service.hpp"

namespace troupe::actors::proxy {

namespace {

controller::binding dns_settings(const std::string& cluster_domain) {
  using policies::traffic::dns_service_key;
  using policies::traffic::services_type;
  static const api::group_resource config_maps_type{"", "configmaps"};
  static const api::object_key coredns_key{"kube-system", "coredns-custom"};
  controller::binding out;
  out.name = "dns-settings";
  out.types = {config_maps_type, services_type};
  out.keys = [](const api::group_resource&, const informer::change& c, const controller::tables&,
                const controller::enqueue& add) {
    const auto key = (c.after ? c.after : c.before)->key();
    if (key == dns_service_key) add(dns_service_key);
    if (key == dns_service_key || policies::services::is_coredns_config_map(key.ns, key.name)) add(coredns_key);
  };
  out.plan = [cluster_domain](const controller::tables& view, const api::object_key& key, api::time_point) {
    if (key == coredns_key)
      return policies::traffic::plan_coredns_settings(view.of(config_maps_type),
                                                      view.of(services_type).find(dns_service_key));
    return policies::traffic::plan_dns_settings(view.of(config_maps_type).find(key), view.of(services_type).find(key),
                                                cluster_domain);
  };
  return out;
}

} // namespace

child_list make_controllers(const process_config& host, const environment_ptr& env,
                            const directory::directory_actor& directory) {
  using controller::controller_child;
  using policies::cluster::component;
  child_list out;
  const auto add = [&](const std::function<traffic::host_binding()>& make) {
    out.push_back(
        {.name = "controller/" + make().what.name, .make = [=, id = host.node_id](caf::event_based_actor* parent) {
           return traffic::spawn_host_controller(*parent, env, directory, id, make());
         }});
  };
  add([address = host.dns_address] { return traffic::serving_hosts_controller(address); });
  add(ingress::status_controller);
  add(traffic::ingress_access_controller);
  if (!host.disables_for_cluster(component::dns))
    out.push_back(controller_child(env, directory, [domain = host.domain] { return dns_settings(domain); }));
  const bool plugin_filters_dns =
      host.disables_for_cluster(component::network) && !host.disables_for_cluster(component::dns);
  const auto filtered = plugin_filters_dns ? host.dns_address : "";
  out.push_back(controller_child(env, directory, [filtered] { return traffic::dns_access_controller(filtered); }));
  const bool gateways = !host.disables_for_cluster(component::ingress);
  out.push_back(controller_child(env, directory, [gateways] { return ingress::gateway_controller(gateways); }));
  return out;
}

} // namespace troupe::actors::proxy
