#include "actors/proxy/ingress/status.hpp"
#include "policies/api/editors/networking_v1.hpp"
#include "policies/proxy/ingress/status_addresses.hpp"
#include "policies/proxy/interface/served_ingress.hpp"

namespace troupe::actors::ingress {

namespace {

using policies::ingress::classes_type, policies::ingress::ingresses_type;
using policies::traffic::component, policies::traffic::leases_type, policies::traffic::nodes_type;

void add_all_keys(const controller::tables& view, const controller::enqueue& add) {
  for (auto& each : view.of(ingresses_type))
    add(each->key());
}

void add_keys(const api::group_resource& type, const informer::change& c, const controller::tables& view,
              const controller::enqueue& add) {
  if (type == ingresses_type) return add((c.after ? c.after : c.before)->key());
  auto entry = [](const object_handle& node) {
    return node ? policies::ingress::status_entries(*node) : api::json::array();
  };
  if (type == nodes_type && entry(c.before) == entry(c.after)) return;
  if (type == leases_type && !traffic::changes_report(c, policies::ingress::ports_annotation)) return;
  add_all_keys(view, add);
}

} // namespace

traffic::host_binding status_controller() {
  traffic::host_binding out;
  out.what.name = "ingress-status";
  out.what.types = {ingresses_type, classes_type, nodes_type, leases_type};
  out.what.keys = add_keys;
  out.all_keys = add_all_keys;
  out.watches = [](const policies::cluster::node_record& member) {
    return member.has(component::ingress) && !member.has(component::kubelet);
  };
  out.what.plan = [known = out.hosts](const controller::tables& view, const api::object_key& key, api::time_point) {
    policies::controllers::plan plan;
    const auto& hosts = *known;
    auto object = view.of(ingresses_type).find(key);
    if (!object || !hosts) return plan;
    auto next = policies::ingress::next_addresses(
        *object, view.of(classes_type), view.of(nodes_type),
        policies::traffic::nodeless_ingress_entries(*hosts, traffic::reports_in(view)));
    if (!next) return plan;
    auto body = policies::controllers::editable(*object);
    const auto balancer = networkingv1::ingress_editor(body).status().set_load_balancer({}).load_balancer();
    if (!next->empty()) balancer.set_ingress(*next);
    plan.then(policies::controllers::update(ingresses_type, std::move(body), "status"));
    return plan;
  };
  return out;
}

} // namespace troupe::actors::ingress
