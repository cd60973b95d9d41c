#include "policies/controller_manager/volume/storage_protection.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/pod_references.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/storage_protection.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/framework/controller/condition.hpp"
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

std::vector<api::object_key> unused_claims::pod_changed(const api::object_ptr& before, const api::object_ptr& after) {
  std::vector<api::object_key> affected;
  const bool is_active = after && !api::is_terminal(*after);
  // The volumes of a pod are immutable.
  if (before && is_active && before->uid() == after->uid() && !api::is_terminal(*before)) return affected;
  const auto& previous = before ? *before : *after;
  const std::string name(previous.name());
  for (auto& claim : claims_of(previous)) {
    const auto found = pods_by_claim_.find(claim);
    if (found == pods_by_claim_.end() || found->second.erase(name) == 0) continue;
    if (found->second.empty()) pods_by_claim_.erase(found);
    affected.push_back(std::move(claim));
  }
  if (!is_active) return affected;
  for (auto& claim : claims_of(*after)) {
    pods_by_claim_[claim].insert(name);
    affected.push_back(std::move(claim));
  }
  return affected;
}

api::object_ptr unused_claims::find_user(const api::object& claim, const api::object_table& pods) const {
  const auto found = pods_by_claim_.find(claim.key());
  if (found == pods_by_claim_.end()) return nullptr;
  for (const auto& name : found->second) {
    auto pod = pods.find({found->first.ns, name});
    if (!pod) continue;
    // An ephemeral volume uses only a PVC that was created for its pod.
    if (controller_of(claim).uid() == pod->uid()) return pod;
    for (const auto volume : corev1::pod(*pod).spec().volumes())
      if (volume.persistent_volume_claim().claim_name() == claim.name()) return pod;
  }
  return nullptr;
}

plan unused_claims::plan_condition(const api::object_table& claims, const api::object_table& pods,
                                   const api::object_key& key, api::time_point now) const {
  plan out;
  const auto claim = claims.find(key);
  if (!claim || claim->deleting()) return out;
  const auto user = find_user(*claim, pods);
  const auto change =
      user ? condition_change{"Unused", "False", "PodUsingPVC", "A pod is currently referencing this PVC"}
           : condition_change{"Unused", "True", "NoPodsUsingPVC", "No pods are currently referencing this PVC"};
  json::object status(claim->status(), json::storage_ptr());
  if (!set_condition(status, change, now)) return out;

  // A write during the binding would conflict with those of the scheduler and the provisioner, and delay the pod.
  if (corev1::persistent_volume_claim(*claim).status().phase() == "Pending") {
    constexpr std::chrono::seconds binding_time{3};
    const auto created = [](const api::object& o) {
      return metadata_of(o).creation_timestamp().value_or(api::time_point{});
    };
    const auto since = std::max(created(*claim), created(user ? *user : *claim));
    if (now > since - binding_time && now < since + binding_time) {
      out.look_again_after(since + binding_time - now);
      return out;
    }
  }
  out.then(update_status(volumes::claims_type, *claim, std::move(status)));
  out.reason = user ? "a pod uses it" : "no pod uses it";
  return out;
}

} // namespace troupe::policies::controllers
