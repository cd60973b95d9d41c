#include "policies/controller_manager/resource_quota/resource_quota.hpp"
#include "policies/api/devices/claim.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/apiserver/interface/resource_quota.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

const api::group_resource quota_type{"", "resourcequotas"};
/// Kubernetes' resync period of quotas.
constexpr auto period = std::chrono::minutes(5);
constexpr auto doubt = std::chrono::seconds(1);

const json::object& hard_of(corev1::resource_quota quota) { return quota.spec().hard().document(); }

bool needed(const json::object& hard, const api::group_resource& type) {
  return std::any_of(hard.begin(), hard.end(), [&](auto& limit) { return admission::counts_for(type, limit.key()); });
}

admission::resource_amounts count(const api::object& quota, const resource_quota_view& view, api::time_point now) {
  auto& hard = hard_of(quota);
  admission::resource_amounts used;
  const auto find = [&](const api::group_resource& type, const api::object_key& key) {
    if (type == dra::classes_type) return view.device_classes.find(key);
    const auto found = std::ranges::find(view.types, type, &namespaced_type::type);
    return found != view.types.end() && found->objects ? found->objects->find(key) : api::object_ptr();
  };
  for (auto& content : view.types) {
    if (!content.objects || !needed(hard, content.type)) continue;
    for (auto& limit : hard)
      if (admission::counts_for(content.type, limit.key())) used.try_emplace(std::string(limit.key()));
    for (auto& object : content.objects->in_namespace(quota.ns())) {
      // Types with partial objects are only counted.
      if (!admission::in_scopes(quota.body(), content.type, object->resident_fields())) continue;
      auto usage = admission::usage_of(content.type, object->resident_fields(), now);
      if (content.type == dra::claims_type) admission::add_extended_usage(usage, object->body(), find, now);
      for (auto& [name, amount] : usage)
        if (auto sum = used.find(name); sum != used.end()) sum->second += amount;
    }
  }
  return used;
}

bool lowers(api::resource_list before, const admission::resource_amounts& used) {
  return std::any_of(used.begin(), used.end(), [&](auto& entry) {
    auto had = before.find(entry.first);
    return had && entry.second < *had;
  });
}

/// True if the pod has left the NotTerminating scope, or if a resize has lowered its usage.
bool pod_update_frees(const api::object& before, const api::object& after) {
  if (after.generation() <= 1) return false;
  const auto has_deadline = [](corev1::pod pod) { return pod.spec().active_deadline_seconds().has_value(); };
  if (has_deadline(before) != has_deadline(after)) return true;
  const api::group_resource pod_type{"", "pods"};
  auto left = admission::usage_of(pod_type, after.body(), {});
  return std::ranges::any_of(admission::usage_of(pod_type, before.body(), {}),
                             [&](auto& had) { return left[had.first] < had.second; });
}

/// The VolumeAttributesClasses in a PVC's status, which decide its quota scopes together with the spec.
std::pair<std::string_view, std::string_view> attributes_classes(corev1::persistent_volume_claim claim) {
  return {claim.status().current_volume_attributes_class_name().value_or(""),
          claim.status().modify_volume_status().target_volume_attributes_class_name()};
}

} // namespace

bool frees_quota(const api::group_resource& type, const api::object* before, const api::object* after) {
  if (!before) return false;
  if (!after) return true;
  if (!type.group.empty()) return false;
  if (type.resource == "pods")
    return (api::is_terminal(*after) && !api::is_terminal(*before)) || pod_update_frees(*before, *after);
  if (type.resource != "services" && type.resource != "persistentvolumeclaims") return false;
  const auto allocated = [](corev1::persistent_volume_claim claim) {
    return claim.status().allocated_resources().find("storage");
  };
  return !api::semantically_equal(before->spec(), after->spec()) || allocated(*before) != allocated(*after) ||
         attributes_classes(*before) != attributes_classes(*after);
}

plan plan_resource_quota(const resource_quota_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  auto quota = view.quotas.find(key);
  if (!quota) return out;
  auto amounts = count(*quota, view, now);
  json::object used;
  for (auto& [name, amount] : amounts) used[name] = amount.text();
  const auto had = corev1::resource_quota(*quota).status();
  out.look_again_after(period);
  if (had.hard() && had.used() && text::equal_json(had.hard().document(), hard_of(*quota)) &&
      text::equal_json(had.used().document(), used)) return out;
  if (lowers(had.used(), amounts)) out.look_again_after(doubt);
  json::object status;
  corev1::resource_quota_status_editor(status).set_hard(hard_of(*quota)).set_used(used);
  out.then(update_status(quota_type, *quota, std::move(status)));
  out.reason = "the count differs from the status";
  return out;
}

} // namespace troupe::policies::controllers
