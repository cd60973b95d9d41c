#include "actors/proxy/hosts/companion_policies.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/hosts/dns_access.hpp"
#include "policies/proxy/hosts/dns_service.hpp"
#include "policies/proxy/hosts/ingress_access.hpp"
#include "policies/proxy/interface/served_ingress.hpp"

namespace troupe::actors::traffic {

namespace {

using policies::traffic::network_policies_type;

const api::group_resource all_namespaces_type{"", "namespaces"};

void add_changed_policy(const policies::traffic::companion_kind& kind, const informer::change& c,
                        const controller::enqueue& add) {
  add((c.after ? c.after : c.before)->key());
  for (const auto& version : {c.before, c.after})
    if (const auto source = version ? kind.source_of(*version) : std::nullopt) add(*source);
}

void add_all_policies(const controller::tables& view, const controller::enqueue& add) {
  for (const auto& each : view.of(network_policies_type))
    add(each->key());
}

bool changes_proxy_sources(const informer::change& c) {
  const auto differs = [&](bool has_builtin_network) {
    return policies::traffic::proxy_source_cidrs(*c.before, has_builtin_network) !=
           policies::traffic::proxy_source_cidrs(*c.after, has_builtin_network);
  };
  return !c.before || !c.after || differs(true) || differs(false);
}

void add_ingress_access_keys(const api::group_resource& type, const informer::change& c, const controller::tables& view,
                             const controller::enqueue& add) {
  if (type == network_policies_type) return add_changed_policy(policies::traffic::ingress_companion, c, add);
  if (view.of(network_policies_type).empty()) return;
  const auto& changed = *(c.after ? c.after : c.before);
  if (type == policies::ingress::ingresses_type) {
    for (const auto& each : view.of(network_policies_type).in_namespace(changed.ns()))
      add(each->key());
  } else if (type == all_namespaces_type ? policies::traffic::is_ingress_controller_namespace(changed.name())
                                         : type != policies::traffic::nodes_type || changes_proxy_sources(c)) {
    add_all_policies(view, add);
  }
}

} // namespace

controller::binding dns_access_controller(const std::string& address) {
  namespace rules = policies::traffic;
  controller::binding out;
  out.name = "dns-access";
  out.types = {network_policies_type};
  if (!address.empty()) out.types.insert(out.types.end(), {all_namespaces_type, rules::slices_type});
  out.keys = [](const api::group_resource& type, const informer::change& c, const controller::tables& view,
                const controller::enqueue& add) {
    if (type == network_policies_type) return add_changed_policy(rules::dns_companion, c, add);
    const auto& changed = *(c.after ? c.after : c.before);
    if (type == all_namespaces_type ? changed.name() == rules::dns_service_key.ns
                                    : policies::services::is_builtin_dns_slice(changed))
      add_all_policies(view, add);
  };
  out.plan = [address](const controller::tables& view, const api::object_key& key, api::time_point) {
    return rules::plan_dns_access(
        {view.of(network_policies_type), view.of(all_namespaces_type), view.of(rules::slices_type), address}, key);
  };
  return out;
}

host_binding ingress_access_controller() {
  using policies::ingress::classes_type, policies::ingress::ingresses_type, policies::traffic::nodes_type;
  host_binding out;
  out.what.name = "ingress-access";
  out.what.types = {network_policies_type, all_namespaces_type, ingresses_type, classes_type, nodes_type};
  out.what.keys = add_ingress_access_keys;
  out.all_keys = add_all_policies;
  out.watches = [](const policies::cluster::node_record&) { return false; };
  out.what.plan = [known = out.hosts](const controller::tables& view, const api::object_key& key, api::time_point) {
    const auto& hosts = *known;
    if (!hosts) return policies::controllers::plan();
    return policies::traffic::plan_ingress_access({view.of(network_policies_type), view.of(all_namespaces_type),
                                                   view.of(ingresses_type), view.of(classes_type), view.of(nodes_type),
                                                   *hosts},
                                                  key);
  };
  return out;
}

} // namespace troupe::actors::traffic
