#include "policies/diagnostics/why/why.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/resource_v1.hpp"
#include "policies/apiserver/interface/missing.hpp"
#include "policies/controller_manager/interface/taint_eviction.hpp"
#include "policies/diagnostics/why/advice.hpp"
#include "policies/diagnostics/why/expected_states.hpp"
#include "policies/diagnostics/why/failure_rules.hpp"
#include "policies/diagnostics/why/references.hpp"
#include "policies/diagnostics/why/rules.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

namespace json = api::json;

/// Whether a dependent is only a record of the past, such as an evicted pod that has been replaced.
bool is_history(const json::object& dependent, const evidence& owner, bool owner_is_healthy, api::time_point now) {
  if (known_kind(dependent) == "Job")
    return known_kind(owner.object) == "CronJob" && is_superseded(dependent, owner.children);
  // A pod that is evicted again and again looks healthy in between.
  const auto is_recent_eviction = [&](corev1::pod pod) {
    return pod.status().reason() == codes::evicted && pod.status().start_time() >= now - std::chrono::minutes(10);
  };
  if (is_recent_eviction(dependent) && std::ranges::count_if(owner.children, is_recent_eviction) > 1) return false;
  return owner_is_healthy && known_kind(dependent) == "Pod" && !api::is_active(dependent);
}

std::vector<reason> examine(const evidence& e, api::time_point now) {
  std::vector<reason> all;
  findings out(e, now, all);
  if (api::object_view(e.object).deleting()) {
    check_deletion(out);
  } else {
    rules_for(e.object)(out);
    if (!out.has_problem() && known_kind(e.object) != "Node") check_other_conditions(out);
    check_references(out);
    check_certificates(out);
  }
  const bool healthy = !out.has_problem();
  if (e.outage && (!settled(e.object) || known_kind(e.object) == "CronJob" || !healthy))
    out.add({"the actors of the nodes", now}, e.outage->code, e.outage->text);
  const auto add_reasons_of = [&](const evidence& other) {
    for (auto& each : examine(other, now))
      out.append(std::move(each));
  };
  for (const auto& node : e.tainted) {
    findings of_node(node, now, all);
    for (const auto& taint : taints_against(e.object, node.object))
      of_node.add(of_node.spec(), codes::tainted, fmt::format("it accepts only pods that tolerate {}", taint));
    add_reasons_of(node);
  }
  for (const auto& dependent : e.below)
    if (!is_history(dependent.object, e, healthy, now)) add_reasons_of(dependent);
  add_throttling_reasons(e, now, all);
  add_failure_reasons(e, now, all);
  if (e.webhook) out.append(webhook_reason(e.object, *e.webhook, now));
  excuse_progress(all, e, now);
  return all;
}

} // namespace

std::string_view known_kind(const json::object& object) noexcept {
  const auto version = api::string_at(object, {"apiVersion"});
  const auto group = version.substr(0, version.find('/'));
  const bool third_party = group.find('.') != std::string_view::npos && !group.ends_with(".k8s.io");
  return third_party ? std::string_view() : api::string_at(object, {"kind"});
}

const json::object* find_referenced(const evidence& e, std::string_view kind, std::string_view name,
                                    std::string_view ns) {
  for (const auto& each : e.referenced)
    if (const api::object_view view = each;
        known_kind(each) == kind && view.name() == name && (ns.empty() || view.ns() == ns))
      return &each;
  return nullptr;
}

std::string controller_of(std::string_view kind) {
  if (kind == "ReplicationController") return "controller/replication";
  for (std::string_view known : {"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet", "Job", "CronJob"})
    if (kind == known) return "controller/" + text::lower(kind);
  return {};
}

std::string_view home_of(corev1::persistent_volume volume) noexcept {
  const auto terms = volume.spec().node_affinity().required().node_selector_terms();
  if (terms.size() != 1) return {};
  for (const auto rule : terms[0].match_expressions())
    if (rule.key() == "kubernetes.io/hostname" && rule.operator_() == "In" && rule.values().size() == 1)
      return rule.values()[0];
  return {};
}

api::list_view<metav1::condition> conditions_of(const json::object& object) noexcept {
  return api::find(object, {"status", "conditions"});
}

std::string selector_text(corev1::service service) {
  std::string out;
  for (const auto& [key, value] : service.spec().selector())
    out += fmt::format("{}{}={}", out.empty() ? "" : ",", key, value);
  return out;
}

std::string name_of(const json::object& object) {
  return fmt::format("{}/{}", text::lower(api::string_at(object, {"kind"})), api::object_view(object).name());
}

bool settled(const json::object& object) {
  if (api::object_view(object).deleting()) return false;
  const auto kind = known_kind(object);
  const auto phase = api::string_at(object, {"status", "phase"});
  if (kind == "Pod") return phase == "Succeeded" || api::is_pod_ready(object);
  if (kind == "PersistentVolumeClaim" || kind == "PersistentVolume") return phase == "Bound" || phase == "Available";
  if (kind == "ResourceClaim") return bool(resourcev1::resource_claim(object).status().allocation());
  if (kind == "Node") return is_node_healthy(object);
  if (kind == "Job") return has_condition(object, "Complete", "True");
  if (rules_for(object) == check_replicas) return is_rolled_out(object);
  return std::ranges::none_of(conditions_of(object), health::reports_failure) && !has_failed_phase(object);
}

std::vector<reason> why(const evidence& e, api::time_point now, demand use) {
  std::vector<reason> out;
  findings own(e, now, out);
  if (!api::object_view(e.object).deleting())
    for (const auto& field : coverage::missing_for(known_kind(e.object), e.object))
      own.add(own.spec(), codes::not_supported, field.text());
  std::ranges::move(examine(e, now), std::back_inserter(out));
  // A cordon does not affect a pod that runs already.
  if (std::ranges::count(out, codes::unschedulable, &reason::code) == 0)
    std::erase_if(out, [](const reason& each) { return each.code == codes::volume_on_cordoned_node; });
  if (use == demand::unknown) excuse_idleness(out, e);
  return out;
}

bool waits_for_taints(corev1::pod pod) {
  const auto scheduled = api::find_condition(pod.status().conditions(), "PodScheduled");
  return scheduled.status() == "False" &&
         (causes::taint.is_in(scheduled.message()) || causes::cordoned_nodes.is_in(scheduled.message()));
}

std::vector<std::string> taints_against(corev1::pod pod, corev1::node node) {
  std::vector<std::string> out;
  for (const auto taint : node.spec().taints()) {
    const auto tolerates = [&](auto toleration) { return controllers::tolerates(toleration, taint); };
    if (taint.effect() == "PreferNoSchedule" || std::ranges::any_of(pod.spec().tolerations(), tolerates)) continue;
    const auto value = taint.value();
    out.push_back(fmt::format("{}{}{}:{}", taint.key(), value.empty() ? "" : "=", value, taint.effect()));
  }
  return out;
}

namespace {

std::string_view webhook_in(std::string_view message) {
  const auto before = fmt::format("{} \"", causes::webhook_call.text);
  const auto at = message.find(before);
  if (at == message.npos) return {};
  message.remove_prefix(at + before.size());
  return message.substr(0, message.find('"'));
}

} // namespace

std::string failed_webhook(const api::json::object& object, const std::vector<api::json::object>& events) {
  if (settled(object)) return {};
  for (const auto condition : conditions_of(object))
    if (auto name = webhook_in(condition.message()); !name.empty()) return std::string(name);
  for (const corev1::event event : events)
    if (auto name = webhook_in(event.message()); !name.empty()) return std::string(name);
  return {};
}

bool runs_pods_of(const api::json::object& workload, const api::json::object& service) {
  // Every built-in workload has its pod template in the same field as a Deployment.
  const auto labels = appsv1::deployment(workload).spec().template_().labels();
  const auto selector = corev1::service(service).spec().selector();
  return labels && selector && api::label_selector::from_labels(selector).matches(labels) &&
         api::object_view(workload).ns() == api::object_view(service).ns();
}

reason webhook_reason(const api::json::object& object, const webhook_evidence& webhook, api::time_point now) {
  const auto seen = current_observation("conditions and Events", object, now);
  if (runs_pods_of(object, webhook.service))
    return {webhook.configuration, codes::webhook_blocks_itself,
            fmt::format("the webhook {} must admit its own pods; exclude the namespace {} with its namespaceSelector, "
                        "or set its failurePolicy to Ignore until they run",
                        webhook.name, api::object_view(object).ns()),
            seen};
  const auto behind = webhook.service.empty()
                          ? std::string()
                          : fmt::format("; run 'troupe inspect why' for {} in the namespace {}",
                                        name_of(webhook.service), api::object_view(webhook.service).ns());
  return {webhook.configuration, codes::webhook_fails,
          fmt::format("the webhook {} does not respond{}", webhook.name, behind), seen};
}

} // namespace troupe::policies::inspection
