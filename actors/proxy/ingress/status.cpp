#include "actors/proxy/ingress/status.hpp"
#include "policies/api/editors/networking_v1.hpp"
#include "policies/proxy/ingress/status_addresses.hpp"
#include "policies/proxy/interface/served_ingress.hpp"

namespace troupe::actors::ingress {

controller::binding status_controller() {
  using policies::ingress::classes_type, policies::ingress::ingresses_type;
  static const api::group_resource nodes{"", "nodes"};
  controller::binding out;
  out.name = "ingress-status";
  out.types = {ingresses_type, classes_type, nodes};
  out.keys = [](const api::group_resource& type, const informer::change& c, const controller::tables& view,
                const controller::enqueue& add) {
    if (type == ingresses_type) return add((c.after ? c.after : c.before)->key());
    auto entry = [](const object_handle& node) {
      return node ? policies::ingress::status_entry(*node) : api::json::value();
    };
    if (type == nodes && entry(c.before) == entry(c.after)) return;
    for (auto& each : view.of(ingresses_type))
      add(each->key());
  };
  out.plan = [](const controller::tables& view, const api::object_key& key, api::time_point) {
    policies::controllers::plan plan;
    auto object = view.of(ingresses_type).find(key);
    auto next =
        object ? policies::ingress::next_addresses(*object, view.of(classes_type), view.of(nodes)) : std::nullopt;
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
