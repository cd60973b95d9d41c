#include "policies/controller_manager/volume/storage_protection.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/storage_protection.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

/// Sees to it that the object has the finalizer until it may go.
plan protect(const api::group_resource& type, const api::object& object, std::string_view finalizer, bool used) {
  plan out;
  bool has = metadata_of(object).finalizers().contains(finalizer);
  if (object.deleting() ? !has || used : has) return out;
  auto body = editable(object);
  if (has)
    remove_finalizer(body, finalizer);
  else
    edit_metadata(body).add_to_finalizers(finalizer);
  out.then(update(type, std::move(body)));
  out.reason = has ? "it is no longer in use" : "it has no protection finalizer yet";
  return out;
}

/// A pod that has ended for good no longer holds the claims that go with it.
bool uses(corev1::pod pod, const api::object& claim) {
  if (pod.spec().node_name().empty()) return false;
  const auto owner = controller_of(claim);
  bool own = owner && owner.uid() == pod.uid();
  bool shut_down = pod.deleting() && pod.metadata().deletion_grace_period_seconds() == 0;
  return std::ranges::any_of(pod.spec().volumes(), [&](auto volume) {
    if (volume.persistent_volume_claim().claim_name() == claim.name()) return true;
    return own && !shut_down && volume.ephemeral() &&
           std::string(pod.name()) + "-" + std::string(volume.name()) == claim.name();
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
  bool bound = corev1::persistent_volume(*volume).status().phase() == "Bound";
  return protect(type, *volume, admission::volume_finalizer, bound);
}

std::vector<api::object_key> claims_of(const api::object& pod) {
  std::vector<api::object_key> out;
  authorization::visit_claims(
      pod.body(), [&](std::string_view name) { out.push_back({std::string(pod.ns()), std::string(name)}); });
  return out;
}

} // namespace troupe::policies::controllers
