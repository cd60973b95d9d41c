#include "policies/proxy/hosts/companion_policy.hpp"
#include "policies/text/address.hpp"
#include "policies/text/ip.hpp"
#include <fmt/format.h>

namespace troupe::policies::traffic {

namespace {

std::string companion_name(const companion_kind& kind, const api::object& source) {
  return fmt::format("{}{}", kind.name_prefix, source.uid());
}

api::json::object companion_without_rules(const companion_kind& kind, const api::object& source) {
  api::json::object out{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "NetworkPolicy"}};
  const networkingv1::network_policy_editor policy(out);
  policy.metadata().set_namespace(source.ns()).set_name(companion_name(kind, source)).set_in_labels(kind.label, "true");
  policy.metadata()
      .add_to_owner_references()
      .set_api_version("networking.k8s.io/v1")
      .set_kind("NetworkPolicy")
      .set_name(source.name())
      .set_uid(source.uid())
      .set_controller(true);
  policy.spec().pod_selector().document() = networkingv1::network_policy(source).spec().pod_selector().document();
  return out;
}

} // namespace

std::optional<api::object_key> companion_kind::source_of(const api::object& policy) const {
  if (!policy.name().starts_with(name_prefix) || !policy.labels().contains(label)) return std::nullopt;
  const auto* owner = policy.controller_owner();
  return api::object_key{std::string(policy.ns()), owner ? std::string(api::string_at(*owner, {"name"})) : ""};
}

controllers::plan plan_companion(const companion_kind& kind, const api::object_table& policies,
                                 const api::object_key& key, const companion_rules& add_rules) {
  controllers::plan out;
  const auto policy = policies.find(key);
  if (!policy || policy->deleting()) return out;
  // A companion isolates pods too, so it must not outlive its source, even if it was orphaned or restored.
  if (const auto source_key = kind.source_of(*policy)) {
    if (const auto source = policies.find(*source_key); !source || companion_name(kind, *source) != key.name)
      out.then(controllers::remove(network_policies_type, *policy));
    return out;
  }
  const auto existing = policies.find({key.ns, companion_name(kind, *policy)});
  auto wanted = companion_without_rules(kind, *policy);
  if (!add_rules(*policy, networkingv1::network_policy_editor(wanted).spec())) {
    if (existing && !existing->deleting()) out.then(controllers::remove(network_policies_type, *existing));
  } else if (!existing) {
    auto creation = controllers::create(network_policies_type, std::move(wanted));
    creation.on_failure = {policy, true, "FailedCreate",
                           fmt::format("Cannot create the policy that allows {}: {{error}}", kind.allowed)};
    out.then(std::move(creation));
  } else if (auto body = controllers::editable(*existing); !text::equal_json(body["spec"], wanted["spec"])) {
    body["spec"] = wanted["spec"];
    out.then(controllers::update(network_policies_type, std::move(body)));
  }
  return out;
}

std::string host_cidr(std::string_view address) {
  return fmt::format("{}/{}", address, text::family_of(address) == text::ip_family::ipv6 ? 128 : 32);
}

} // namespace troupe::policies::traffic
