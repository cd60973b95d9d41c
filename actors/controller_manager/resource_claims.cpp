#include "policies/controller_manager/resource_claim/resource_claims.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/controller_manager/common/metadata.hpp"

namespace troupe::actors::controller {

namespace {

/// Keys are those of pods, and with this before their name those of claims.
constexpr std::string_view resource_claim_mark = "claim/";

void add_resource_claim(std::string_view ns, std::string_view name, const enqueue& add) {
  add({std::string(ns), std::string(resource_claim_mark).append(name)});
}

void resource_claim_keys(const api::group_resource& type, const informer::change& c, const tables& view,
                         const enqueue& add) {
  namespace dra = policies::dra;
  auto& any = c.after ? *c.after : *c.before;
  if (type == pods) {
    for (auto* version : {&c.before, &c.after}) {
      if (!*version || !dra::has_claims(**version)) continue;
      add(any.key());
      for (auto& entry : dra::claims_of((*version)->body()))
        if (!entry.claim.empty()) add_resource_claim(any.ns(), entry.claim, add);
    }
    return;
  }
  if (type == dra::claims_type) {
    add_resource_claim(any.ns(), any.name(), add);
    if (const auto owner = controllers::controller_of(any); owner.kind() == "Pod")
      return add({std::string(any.ns()), std::string(owner.name())});
    // Pods that have their node already wait for the allocation alone.
    if (!dra::allocation_of(any) || (c.before && dra::allocation_of(*c.before))) return;
  }
  for (auto& pod : view.of(pods).in_namespace(any.ns()))
    if (dra::has_claims(*pod)) add(pod->key());
}

} // namespace

binding resource_claims() {
  namespace dra = policies::dra;
  return {.name = "resource-claim",
          .types = {pods, dra::claims_type, dra::templates_type},
          .keys = resource_claim_keys,
          .plan = [](const tables& view, const api::object_key& key, api::time_point) {
            controllers::resource_claims_view v{view.of(pods), view.of(dra::claims_type), view.of(dra::templates_type)};
            if (!key.name.starts_with(resource_claim_mark)) return controllers::plan_pod_resource_claims(v, key);
            return controllers::plan_resource_claim(v, {key.ns, key.name.substr(resource_claim_mark.size())});
          }};
}

} // namespace troupe::actors::controller
