#include "policies/controller_manager/resource_claim/device_taints.hpp"
#include "policies/api/devices/taints.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/editors/resource_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::controllers {

namespace {

using allocated_device = resourcev1::device_request_allocation_result;

constexpr const char* device_eviction_reason = "DeletionByDeviceTaintManager";
constexpr const char* eviction_in_progress = "EvictionInProgress";

bool is_no_execute(resourcev1::device_taint taint) { return taint.effect() == "NoExecute"; }

bool rule_applies(const api::object& rule, allocated_device device) {
  return dra::rule_selects(rule, device.driver(), device.pool(), device.device());
}

bool runs_on_devices(corev1::pod pod) {
  return !pod.spec().node_name().empty() && !pod.deleting() && !api::is_terminal(pod);
}

/// How long the allocation tolerates the taint. Returns nothing if there is no limit.
std::optional<std::chrono::seconds> toleration_period(allocated_device device, resourcev1::device_taint taint) {
  constexpr std::int64_t seconds_max = 1'000'000'000; // Larger values could overflow a time point.
  std::optional<std::int64_t> shortest;
  for (const auto toleration : device.tolerations()) {
    if (!dra::tolerates(toleration, taint)) continue;
    const auto seconds = toleration.toleration_seconds();
    if (!seconds) return std::nullopt;
    shortest = std::clamp<std::int64_t>(*seconds, 0, shortest.value_or(seconds_max));
  }
  return std::chrono::seconds(shortest.value_or(0));
}

std::vector<resourcev1::device_taint> taints_on_device(const device_taints_view& view, allocated_device device) {
  std::vector<resourcev1::device_taint> out;
  for (const auto& rule : view.rules)
    if (rule_applies(*rule, device)) out.push_back(resourcev1::device_taint_rule(*rule).spec().taint());
  const auto in_pool = [&](resourcev1::resource_slice_spec spec) {
    return spec.driver() == device.driver() && spec.pool().name() == device.pool();
  };
  for (const auto& slice : view.evicting_slices) {
    const resourcev1::resource_slice_spec spec = slice->spec();
    if (!in_pool(spec)) continue;
    const auto taints = spec.devices().find_if([&](auto each) { return each.name() == device.device(); }).taints();
    const auto is_newer = [&](const api::object_ptr& other) {
      const resourcev1::resource_slice_spec theirs = other->spec();
      return in_pool(theirs) && theirs.pool().generation() > spec.pool().generation();
    };
    if (!taints.empty() && std::none_of(view.slices.begin(), view.slices.end(), is_newer))
      out.insert(out.end(), taints.begin(), taints.end());
  }
  return out;
}

void evict_for_device(plan& out, const api::object_ptr& pod, const std::string& cause, api::time_point now) {
  if (!is_evicted_for_device(*pod)) {
    auto body = editable(*pod);
    set_condition(
        corev1::pod_editor(body).status().document(),
        {"DisruptionTarget", "True", device_eviction_reason, "Device Taint manager: deleting due to NoExecute taint"},
        now);
    out.then(update({"", "pods"}, std::move(body), "status"));
  }
  auto removal = remove({"", "pods"}, *pod);
  removal.on_success = event{pod, false, "DeviceTaintManagerEviction", "Marking for deletion: " + cause};
  out.then(std::move(removal));
}

/// What a rule affects if its effect is NoExecute.
struct rule_impact {
  std::size_t allocated = 0;
  std::set<api::object_key> pods;
  std::set<std::string_view> namespaces;
};

rule_impact impact_of_rule(const device_taints_view& view, const api::object& rule) {
  json::object taint(resourcev1::device_taint_rule(rule).spec().taint().document(), json::storage_ptr());
  resourcev1::device_taint_editor(taint).set_effect("NoExecute");
  const auto evicts = [&](auto device) { return rule_applies(rule, device) && toleration_period(device, taint); };
  rule_impact out;
  for (const auto& claim : view.claims) {
    out.allocated += selected_devices(rule, *claim);
    if (std::ranges::none_of(dra::allocation_of(*claim).devices().results(), evicts)) continue;
    for (const auto user : dra::users_of(*claim)) {
      const auto pod = view.pods.find({std::string(claim->ns()), std::string(user.name())});
      if (!pod || pod->uid() != user.uid() || !runs_on_devices(*pod)) continue;
      out.pods.insert(pod->key());
      out.namespaces.insert(pod->ns());
    }
  }
  return out;
}

std::size_t published_devices(const api::object_table& slices, const api::object& rule) {
  std::set<std::string> ids;
  for (const auto& slice : slices) {
    const resourcev1::resource_slice_spec spec = slice->spec();
    for (const auto device : spec.devices())
      if (dra::rule_selects(rule, spec.driver(), spec.pool().name(), device.name()))
        ids.insert(fmt::format("{}/{}/{}", spec.driver(), spec.pool().name(), device.name()));
  }
  return ids.size();
}

/// The reasons and messages are those of Kubernetes.
condition_change rule_condition(const device_taints_view& view, const api::object& rule, std::size_t evicted) {
  const auto count = [](std::size_t n, std::string_view noun) {
    return fmt::format("{} {}{}", n, noun, n == 1 ? "" : "s");
  };
  const auto effect = resourcev1::device_taint_rule(rule).spec().taint().effect();
  const auto impact = impact_of_rule(view, rule);
  const auto pods = count(impact.pods.size(), "pod");
  const auto where =
      count(impact.namespaces.size(), impact.namespaces.size() == 1 ? "namespace" : "different namespace");
  condition_change out{eviction_in_progress, "False", evicted > 0 ? "Completed" : "NotStarted", ""};
  if (effect == "None") {
    out.reason = "NoEffect";
    out.message = fmt::format("{} selected. {} selected. {} would be evicted in {} if the effect was NoExecute. This "
                              "information will not be updated again. Recreate the DeviceTaintRule to trigger an "
                              "update.",
                              count(published_devices(view.slices, rule), "published device"),
                              count(impact.allocated, "allocated device"), pods, where);
  } else if (effect != "NoExecute") {
    out.reason = "OtherEffect";
    out.message = "Eviction only happens for the NoExecute effect.";
  } else if (!impact.pods.empty()) {
    out.status = "True";
    out.reason = "PodsPendingEviction";
    out.message = fmt::format("{} need{} to be evicted in {}.", pods, impact.pods.size() == 1 ? "s" : "", where);
  }
  if (evicted > 0)
    out.message += fmt::format("{}{} evicted since starting the controller.", out.message.empty() ? "" : " ",
                               count(evicted, "pod"));
  return out;
}

} // namespace

bool has_evicting_taint(const api::object& slice) {
  return std::ranges::any_of(resourcev1::resource_slice(slice).spec().devices(),
                             [](auto device) { return std::ranges::any_of(device.taints(), is_no_execute); });
}

std::size_t selected_devices(const api::object& rule, const api::object& claim) {
  return static_cast<std::size_t>(std::ranges::count_if(dra::allocation_of(claim).devices().results(),
                                                        [&](auto device) { return rule_applies(rule, device); }));
}

bool is_evicted_for_device(const api::object& pod) {
  const corev1::pod_condition mark = condition(pod.status(), "DisruptionTarget");
  return mark.status() == "True" && mark.reason() == device_eviction_reason;
}

plan plan_device_eviction(const device_taints_view& view, const api::object_key& key, api::time_point now) {
  plan out;
  const auto pod = view.pods.find(key);
  if (!pod || !runs_on_devices(*pod)) return out;
  for (const auto& entry : dra::claims_of(*pod)) {
    const auto claim = view.claims.find({key.ns, std::string(entry.claim)});
    if (!claim || !dra::is_reserved_for(*claim, pod->uid())) continue;
    for (const auto device : dra::allocation_of(*claim).devices().results())
      for (const auto taint : taints_on_device(view, device)) {
        const auto period = toleration_period(device, taint);
        if (!is_no_execute(taint) || !period) continue;
        if (const auto due = taint.time_added().value_or(now) + *period; due > now) {
          out.look_again_after(std::min<api::duration>(due - now, std::chrono::hours(1)));
          continue;
        }
        out.reason = fmt::format("device {}/{}/{} has the taint {}", device.driver(), device.pool(), device.device(),
                                 taint.key());
        evict_for_device(out, pod, out.reason, now);
        return out;
      }
  }
  return out;
}

plan plan_taint_rule_status(const device_taints_view& view, const api::object_key& key, std::size_t evicted,
                            api::time_point now) {
  plan out;
  const auto rule = view.rules.find(key);
  if (!rule) return out;
  const metav1::condition had = condition(rule->status(), eviction_in_progress);
  const bool current = had && had.observed_generation() == rule->generation();
  if (current && !is_no_execute(resourcev1::device_taint_rule(*rule).spec().taint())) return out;
  const auto next = rule_condition(view, *rule, evicted);
  if (current && had.reason() == next.reason && had.message() == next.message) return out;
  if (current && had.reason() == "Completed" && next.reason == "NotStarted") return out; // The controller restarted.
  json::object status(rule->status(), json::storage_ptr());
  remove_condition(status, eviction_in_progress);
  const auto written = resourcev1::device_taint_rule_status_editor(status).add_to_conditions();
  written.set_type(next.type).set_status(next.status).set_reason(next.reason).set_message(next.message);
  written.set_observed_generation(rule->generation());
  written.set_last_transition_time(had.status() == next.status ? had.last_transition_time().value_or(now) : now);
  out.then(update_status(dra::taint_rules_type, *rule, std::move(status)));
  return out;
}

} // namespace troupe::policies::controllers
