#include "actors/proxy/interface/gateways.hpp"
#include "net/certificates/base64.hpp"
#include "net/certificates/key_pair.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/proxy/gateway/entrance.hpp"
#include "policies/proxy/gateway/reconciliation.hpp"

namespace troupe::actors::ingress {

namespace {

bool is_in_use(const controller::tables& view, const api::group_resource& type) {
  auto definition = view.of(policies::controllers::definitions_type).find({"", type.text()});
  auto* established = definition ? policies::controllers::condition(definition->status(), "Established") : nullptr;
  return established && api::string_at(*established, {"status"}) == "True" && !definition->deleting();
}

policies::controllers::plan plan_gateways(policies::gateway::resolver& resolver, const controller::tables& view,
                                          api::time_point now) {
  namespace gateway = policies::gateway;
  policies::controllers::plan plan;
  const bool installed = is_in_use(view, gateway::classes_type) && is_in_use(view, gateway::gateways_type);
  if (view.more.empty()) {
    // The server is about to have the types; without objects, no change will tell of that.
    if (installed) plan.look_again_after(std::chrono::milliseconds(200));
    return plan;
  }
  const auto resolved = resolver.resolve([&](const api::group_resource& type) -> auto& { return view.of(type); });
  for (auto& each : resolved.gateways)
    if (gateway::awaits_balancer(each.second, now)) plan.look_again_after(std::chrono::milliseconds(500));
  auto steps = gateway::reconcile(resolved, now);
  if (installed && !view.of(gateway::classes_type).find({"", std::string(gateway::own_class_name)})) {
    steps.push_back(policies::controllers::create(gateway::classes_type, gateway::own_class()));
    steps.back().exists_is_success = true;
  }
  plan.then(std::move(steps));
  return plan;
}

} // namespace

policies::gateway::resolver gateway_resolver() {
  return policies::gateway::resolver([](const api::object& secret) {
    auto part = [&](std::string_view name) {
      return net::certificates::base64_decode(api::string_at(secret.body(), {"data", name})).value_or("");
    };
    return net::certificates::pair_complaint(part("tls.crt"), part("tls.key"));
  });
}

std::vector<api::group_resource> gateway_types(const policies::schema::registry& types) {
  return policies::gateway::followed_types([&](auto& type) { return types.find_stored(type) != nullptr; });
}

/// There is one key, as nearly every object may concern every other; changes that come during a plan make one more.
controller::binding gateway_controller() {
  using policies::controllers::definitions_type;
  auto resolver = std::make_shared<policies::gateway::resolver>(gateway_resolver());
  controller::binding out;
  out.name = "gateway";
  out.types = {definitions_type};
  out.more_types = gateway_types;
  out.keys_of = policies::gateway::classes_type;
  out.keys = [resolver](const api::group_resource& type, const informer::change& c, const controller::tables&,
                        const controller::enqueue& add) {
    auto& object = *(c.after ? c.after : c.before);
    if (type == definitions_type ? object.name().ends_with(policies::gateway::group)
                                 : resolver->depends_on(type, object))
      add({"", std::string(policies::gateway::own_class_name)});
  };
  out.plan = [resolver](const controller::tables& view, const api::object_key&, api::time_point now) {
    return plan_gateways(*resolver, view, now);
  };
  return out;
}

} // namespace troupe::actors::ingress
