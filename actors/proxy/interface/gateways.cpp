#include "actors/proxy/interface/gateways.hpp"
#include "actors/framework/informer/apply.hpp"
#include "net/certificates/certificate.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/custom_definition.hpp"
#include "policies/proxy/gateway/entrance.hpp"
#include "policies/proxy/gateway/reconciliation.hpp"
#include "policies/proxy/gateway/served_gateway.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>

namespace troupe::actors::ingress {

namespace {

bool is_in_use(const controller::tables& view, const api::group_resource& type) {
  auto definition = view.of(policies::controllers::definitions_type).find({"", type.text()});
  if (!definition || definition->deleting()) return false;
  // CRDs have no typed view, but their conditions have the usual fields.
  const api::list_view<metav1::condition> conditions = api::find(definition->status(), {"conditions"});
  return api::is_condition_true(conditions, "Established");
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

/// Returns a resolver that validates Secrets as a TLS server would.
std::shared_ptr<policies::gateway::resolver> make_resolver() {
  return std::make_shared<policies::gateway::resolver>([](const api::object& secret) {
    auto part = [&](std::string_view name) {
      if (secret.is_partial()) return std::string(); // A Secret with a certificate or a key is complete.
      return text::decode_base64_strict(corev1::secret(secret).data()[name]).value_or("");
    };
    const auto usable = net::certificates::check_key_pair(part("tls.crt"), part("tls.key"));
    return usable ? std::string() : usable.error().message();
  });
}

/// Returns no types while the Gateway API is not installed.
std::vector<api::group_resource> gateway_types(const policies::schema::registry& types) {
  return policies::gateway::followed_types([&](auto& type) { return types.find_stored(type) != nullptr; });
}

} // namespace

gateway_copies::gateway_copies() : resolver_(make_resolver()) {}

bool gateway_copies::is_copy(const api::object& served) noexcept {
  return served.name().starts_with(policies::gateway::copy_prefix);
}

std::vector<api::group_resource> gateway_copies::types_changed(const policies::schema::registry& types) {
  types_known_ = types.complete();
  auto now = gateway_types(types), added = now;
  std::erase_if(added, [&](auto& type) { return std::ranges::count(types_, type) > 0; });
  stale_ = stale_ || now != types_;
  types_ = std::move(now);
  return added;
}

void gateway_copies::changed(const informer::update& u) {
  if (std::ranges::count(types_, u.type) == 0) return;
  informer::apply(tables_[u.type], u);
  auto matters = [&](const informer::change& c) {
    const bool same_spec = c.before && c.after && c.before->uid() == c.after->uid() &&
                           u.type.group == policies::gateway::group &&
                           text::equal_json(c.before->spec(), c.after->spec());
    return !same_spec && resolver_->depends_on(u.type, *(c.after ? c.after : c.before));
  };
  stale_ = stale_ || u.replace || std::ranges::any_of(u.changes, matters);
}

bool gateway_copies::synced() const {
  return types_known_ && std::ranges::all_of(types_, [&](auto& type) { return tables_.contains(type); });
}

std::map<api::object_key, api::json::object> gateway_copies::make() {
  stale_ = false;
  std::erase_if(tables_, [&](auto& each) { return std::ranges::count(types_, each.first) == 0; });
  const api::object_table none;
  auto resolved = resolver_->resolve([&](const api::group_resource& type) -> const api::object_table& {
    auto found = tables_.find(type);
    return found == tables_.end() ? none : found->second;
  });
  std::map<api::object_key, api::json::object> out;
  for (auto& [key, gateway] : resolved.gateways)
    if (auto copy = policies::gateway::served_copy(resolved, gateway))
      out[{key.ns, std::string(policies::gateway::copy_prefix) + key.name}] = std::move(*copy);
  return out;
}

/// There is one key, as nearly every object may concern every other; changes that come during a plan make one more.
controller::binding gateway_controller(bool enabled) {
  using policies::controllers::definitions_type;
  auto resolver = make_resolver();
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
  out.plan = [=](const controller::tables& view, const api::object_key&, api::time_point now) {
    if (enabled) return plan_gateways(*resolver, view, now);
    policies::controllers::plan plan;
    plan.then(policies::gateway::withdraw(*resolver, [&](const auto& type) -> auto& { return view.of(type); }, now));
    return plan;
  };
  return out;
}

} // namespace troupe::actors::ingress
