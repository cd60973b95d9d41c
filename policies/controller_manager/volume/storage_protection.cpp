#include "policies/controller_manager/volume/storage_protection.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/apiserver/interface/storage_protection.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

/// Sees to it that the object has the finalizer until it may go.
plan protect(const api::group_resource& type, const api::object& object, std::string_view finalizer, bool used) {
  plan out;
  auto* list = api::array_at(object.metadata(), {"finalizers"});
  bool has = list && std::ranges::find(*list, json::value(finalizer)) != list->end();
  if (object.deleting() ? !has || used : has) return out;
  auto body = editable(object);
  auto& finalizers = api::ensure_object(body, {"metadata"})["finalizers"];
  if (!finalizers.is_array()) finalizers = json::array();
  auto& names = finalizers.get_array();
  if (has)
    names.erase(std::ranges::find(names, json::value(finalizer)));
  else
    names.emplace_back(finalizer);
  out.then(update(type, std::move(body)));
  out.reason = has ? "it is no longer in use" : "it has no protection finalizer yet";
  return out;
}

/// A pod that has ended for good no longer holds the claims that go with it.
bool uses(const api::object& pod, const api::object& claim) {
  auto* volumes = api::array_at(pod.spec(), {"volumes"});
  if (api::string_at(pod.spec(), {"nodeName"}).empty() || !volumes) return false;
  auto* owner = claim.controller_owner();
  bool own = owner && api::string_at(*owner, {"uid"}) == pod.uid();
  bool shut_down = pod.deleting() && api::int_at(pod.metadata(), {"deletionGracePeriodSeconds"}, -1) == 0;
  return std::ranges::any_of(*volumes, [&](const json::value& volume) {
    if (api::string_at(volume, {"persistentVolumeClaim", "claimName"}) == claim.name()) return true;
    return own && !shut_down && api::find(volume, {"ephemeral"}) &&
           std::string(pod.name()) + "-" + std::string(api::string_at(volume, {"name"})) == claim.name();
  });
}

} // namespace

plan plan_claim_protection(const api::object_table& claims, const api::object_table& pods, const api::object_key& key) {
  static const api::group_resource type{"", "persistentvolumeclaims"};
  auto claim = claims.find(key);
  if (!claim) return {};
  bool used = false;
  if (claim->deleting()) for_each_in(pods, key.ns, [&](const api::object_ptr& pod) { used |= uses(*pod, *claim); });
  return protect(type, *claim, admission::claim_finalizer, used);
}

plan plan_volume_protection(const api::object_table& volumes, const api::object_key& key) {
  static const api::group_resource type{"", "persistentvolumes"};
  auto volume = volumes.find(key);
  if (!volume) return {};
  bool bound = api::string_at(volume->status(), {"phase"}) == "Bound";
  return protect(type, *volume, admission::volume_finalizer, bound);
}

std::vector<api::object_key> claims_of(const api::object& pod) {
  std::vector<api::object_key> out;
  authorization::visit_claims(pod.body(), [&](std::string_view name) {
    out.push_back({std::string(pod.ns()), std::string(name)});
  });
  return out;
}

} // namespace troupe::policies::controllers
