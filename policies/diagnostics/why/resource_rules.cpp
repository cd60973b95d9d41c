#include "policies/api/pod.hpp"
#include "policies/api/storage/local_volume.hpp"
#include "policies/api/views/rbac_v1.hpp"
#include "policies/api/views/resource_v1.hpp"
#include "policies/diagnostics/inspector/target.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/framework/faults/node_record.hpp"
#include "policies/framework/health/problems/fault_injected.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

void check_local_volume(findings& out, corev1::persistent_volume volume) {
  using stage = volumes::volume_move::stage;
  if (const auto move = volumes::move_of(volume)) {
    const bool blocks_pods = move->phase == stage::stopping || move->phase == stage::activating;
    out.add(current_observation("annotations", volume.document(), out.now),
            blocks_pods ? codes::volume_switching : codes::volume_moving,
            fmt::format("its move from node {} to {} is in the phase {}", move->from, move->to, move->phase_name()));
    if (move->decided()) out.add_warning();
  } else if (const corev1::node node(out.subject.node);
             node.spec().unschedulable() && volume.spec().csi().driver() == volumes::local_provisioner) {
    out.add(current_observation("spec", node.document(), out.now), codes::volume_on_cordoned_node,
            fmt::format("its data is on the node {}, which is cordoned", node.name()));
  }
}

void check_bound_claim(findings& out) {
  const auto& e = out.subject;
  if (!e.children.empty()) check_local_volume(out, e.children.front());
  const auto home =
      e.children.empty() || e.unreadable.contains("nodes") ? std::string_view() : home_of(e.children.front());
  if (!home.empty() && e.node.empty())
    out.add(out.node_state(), codes::node_gone,
            fmt::format("its data is on the node {}, which does not exist any more", home));
  else if (!home.empty() && !api::is_node_ready(e.node))
    out.add(out.node_state(), codes::node_not_ready,
            fmt::format("its data is on the node {}, which is not ready", home));
  const corev1::persistent_volume_claim claim = e.object;
  const auto requested = claim.spec().resources().requests()["storage"],
             capacity = claim.status().capacity()["storage"];
  if (requested <= capacity) return;
  out.add(out.status(), codes::resizing,
          fmt::format("it requests {}, and its volume has {}", requested.text(), capacity.text()));
  out.add_warning();
}

} // namespace

void check_volume_claim(findings& out) {
  const corev1::persistent_volume_claim claim = out.subject.object;
  const auto phase = or_default(claim.status().phase(), "Pending");
  if (phase == "Bound") return check_bound_claim(out);
  const auto volume = claim.spec().volume_name();
  const auto type = claim.spec().storage_class_name().value_or("");
  const auto has_event = [&](std::string_view code) {
    return std::ranges::any_of(out.subject.events, [&](corev1::event event) { return event.reason() == code; });
  };
  // Such a claim is pending by design until the scheduler selects a node for a pod that uses it.
  const auto* storage_class = find_referenced(out.subject, "StorageClass", type);
  const bool binds_late =
      storage_class && api::string_at(*storage_class, {"volumeBindingMode"}) == "WaitForFirstConsumer";
  const bool unused = (binds_late || has_event(codes::wait_for_first_consumer)) &&
                      !claim.annotations().contains("volume.kubernetes.io/selected-node");
  if (volume.starts_with("restored-") && phase == "Pending")
    out.add_detailed(out.status(), phase, "Restoring", "the restore of its data has not finished");
  else if (!volume.empty())
    out.add_detailed(out.status(), phase, "NamedVolume", fmt::format("it waits for the volume {}", volume));
  else if (type.empty())
    out.add_detailed(out.status(), phase, "NoStorageClass",
                     "it has no storage class, so it waits for a manually created PersistentVolume");
  else if (!unused)
    out.add(out.status(), phase, fmt::format("no volume of the storage class {} is bound to it", type));
  else if (!has_event(codes::wait_for_first_consumer))
    out.add(out.status(), codes::wait_for_first_consumer, "it gets a volume when a pod uses it");
  for (const corev1::event event : out.subject.events)
    if (event.reason() == codes::wait_for_first_consumer || event.reason() == codes::external_provisioning)
      out.add(event);
  out.add_warning();
}

void check_volume(findings& out) {
  if (settled(out.subject.object)) return;
  const corev1::persistent_volume volume = out.subject.object;
  const auto claim = volume.spec().claim_ref();
  if (volume.status().phase() == "Released")
    out.add(out.status(), codes::released,
            fmt::format("its claim {}/{} was deleted, and no other claim can bind to it", claim.ns(), claim.name()));
  else if (!volume.status().message().empty())
    out.add(out.status(), volume.status().phase(), std::string(volume.status().message()));
  out.add_warning();
}

void check_resource_claim(findings& out) {
  if (settled(out.subject.object)) return;
  for (const auto request : resourcev1::resource_claim(out.subject.object).spec().devices().requests()) {
    const auto alternatives = request.first_available();
    auto type = alternatives.empty() ? request.exactly().device_class_name() : alternatives[0].device_class_name();
    out.add(out.status(), codes::not_allocated,
            fmt::format("its request {} is allocated devices of class {} when a pod that uses it is scheduled",
                        request.name(), type));
  }
}

void check_role(findings& out) {
  const auto rules = rbacv1::role(out.subject.object).rules();
  const auto is_builtin = [](std::string_view group) {
    return group != "*" && group.find('.') == std::string_view::npos;
  };
  for (const auto rule : rules) {
    if (!std::ranges::all_of(rule.api_groups(), is_builtin)) continue;
    for (const auto resource : rule.resources()) {
      const auto* type = find_type(resource);
      if (!type) continue;
      if (const auto& plural = type->resource.resource; plural != resource) {
        if (std::ranges::none_of(rules, [&](auto other) { return other.resources().contains(plural); }))
          out.add(out.spec(), codes::wrong_resource_name,
                  fmt::format("its rule for {} has no effect; the resource is {}", resource, plural));
        continue;
      }
      // Older charts also name the group that a resource used to have.
      const auto grants = [&](rbacv1::policy_rule other) {
        return other.resources().contains(resource) && other.api_groups().contains(type->gvk.group);
      };
      if (std::ranges::none_of(rules, grants))
        out.add(out.spec(), codes::wrong_api_group,
                fmt::format(R"(its rule for {} has no effect, because they are in the API group "{}")", resource,
                            type->gvk.group));
    }
  }
}

void check_quota(findings& out) {
  const auto status = corev1::resource_quota(out.subject.object).status();
  for (const auto& [name, limit] : status.hard())
    if (const auto used = status.used()[name]; used >= limit && used > api::quantity())
      out.add(out.status(), codes::quota_exhausted,
              fmt::format("{} is used up: {} of {}", name, used.text(), limit.text()));
}

bool is_node_healthy(const api::json::object& node) {
  return api::is_node_ready(node) && !corev1::node(node).spec().unschedulable() &&
         health::failing_node_conditions(node).empty();
}

reason node_condition_reason(const api::json::object& node, metav1::condition condition, api::time_point now) {
  const auto fallback = fmt::format("the condition {} is {}", condition.type(), condition.status());
  return {.object = name_of(node),
          .code = std::string(or_default(condition.reason(), condition.type())),
          .text = std::string(or_default(condition.message(), fallback)),
          .seen = condition_observation(node, condition, now),
          .detail =
              condition.type() == "Ready" || condition.type().ends_with("Pressure") ? "" : details::node_condition};
}

void check_node_faults(findings& out, const api::json::object& node) {
  for (const auto& record : faults::records_of(node))
    out.add(current_observation("annotations", node, out.now), health::fault_injected.reason,
            fmt::format("a chaos test applies the fault {} to {} until {}", record.fault, name_of(node),
                        api::format_time(record.until)));
}

void check_node(findings& out) {
  const auto& node = out.subject.object;
  check_node_faults(out, node);
  auto failing = health::failing_node_conditions(node);
  std::ranges::stable_partition(failing, [](auto each) { return each.type() == "Ready"; });
  for (const auto each : failing)
    out.append(node_condition_reason(node, each, out.now));
  if (!api::find_condition(conditions_of(node), "Ready"))
    out.add(out.status(), codes::not_ready, "its kubelet has never reported");
  if (std::ranges::any_of(failing, [](auto each) { return each.type().ends_with("Pressure"); })) out.add_warning();
  if (corev1::node(node).spec().unschedulable())
    out.add_detailed(out.spec(), codes::unschedulable, details::cordoned, "it is cordoned");
}

} // namespace troupe::policies::inspection
