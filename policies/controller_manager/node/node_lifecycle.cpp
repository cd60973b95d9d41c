#include "policies/controller_manager/node/node_lifecycle.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/coordination_v1.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/framework/faults/node_record.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>

namespace troupe::policies::controllers {

namespace {

const api::group_resource nodes_type{"", "nodes"};

constexpr std::string_view watched_conditions[] = {"Ready", "MemoryPressure", "DiskPressure", "PIDPressure"};

constexpr std::string_view not_ready = "node.kubernetes.io/not-ready", unreachable = "node.kubernetes.io/unreachable";

struct taint_rule {
  std::string_view condition, status, taint;
};
constexpr taint_rule taint_rules[] = {
  {"Ready", "False", not_ready},
  {"Ready", "Unknown", unreachable},
  {"MemoryPressure", "True", "node.kubernetes.io/memory-pressure"},
  {"DiskPressure", "True", "node.kubernetes.io/disk-pressure"},
  {"NetworkUnavailable", "True", "node.kubernetes.io/network-unavailable"},
  {"PIDPressure", "True", "node.kubernetes.io/pid-pressure"},
};
constexpr std::string_view unschedulable_taint = "node.kubernetes.io/unschedulable";

using taint_key = std::pair<std::string, std::string>; ///< key, effect

bool evicts(std::string_view key, std::string_view effect) {
  return effect == "NoExecute" && (key == not_ready || key == unreachable);
}

bool is_managed(std::string_view key, std::string_view effect) {
  if (key == unschedulable_taint) return effect == "NoSchedule";
  return evicts(key, effect) ||
         (effect == "NoSchedule" && std::ranges::any_of(taint_rules, [&](auto& r) { return r.taint == key; }));
}

std::set<taint_key> wanted_taints(corev1::node node, corev1::node_status status) {
  std::set<taint_key> out;
  for (auto& rule : taint_rules)
    if (api::find_condition(status.conditions(), rule.condition).status() == rule.status)
      out.emplace(rule.taint, "NoSchedule");
  // A node that was given up stays so until it is ready; why may change.
  if (auto taint = loss_taint(status); !taint.empty() && is_given_up(node)) out.emplace(taint, "NoExecute");
  if (node.spec().unschedulable()) out.emplace(unschedulable_taint, "NoSchedule");
  return out;
}

/// The node's taints as they should be: others' stay, ours follow the conditions. `timeAdded` starts when a taint
/// comes; the eviction of pods does not start again with another reason.
void set_taints(corev1::node_spec_editor spec, corev1::node node, std::set<taint_key> wanted, api::time_point now) {
  auto given_up = now;
  spec.clear_taints();
  for (const auto taint : node.spec().taints()) {
    const taint_key key{taint.key(), taint.effect()};
    if (is_loss_taint(taint)) given_up = taint.time_added().value_or(given_up);
    if (wanted.erase(key) != 0 || !is_managed(key.first, key.second)) spec.add_to_taints(taint);
  }
  for (auto& [key, effect] : wanted)
    spec.add_to_taints().set_key(key).set_effect(effect).set_time_added(evicts(key, effect) ? given_up : now);
}

/// Marks what nobody reports any more. Heartbeat times stay as the node wrote them.
void make_unknown(corev1::node node, json::object& status, api::time_point now) {
  for (auto type : watched_conditions) {
    const auto old = api::find_condition(node.status().conditions(), type);
    if (old.status() == "Unknown") continue;
    remove_condition(status, type);
    const auto added = corev1::node_status_editor(status).add_to_conditions();
    added.set_type(type).set_status("Unknown");
    if (const auto heartbeat = old ? old.last_heartbeat_time() : node.metadata().creation_timestamp())
      added.set_last_heartbeat_time(*heartbeat);
    added.set_last_transition_time(now)
        .set_reason(old ? "NodeStatusUnknown" : "NodeStatusNeverUpdated")
        .set_message(old ? "Kubelet stopped posting node status." : "Kubelet never posted node status.");
  }
}

batch mark_pods(const node_lifecycle_view& view, const api::object& node, api::time_point now) {
  batch steps;
  for (auto& pod : view.pods) {
    if (corev1::pod(*pod).spec().node_name() != node.name() || !api::is_pod_ready(*pod)) continue;
    auto body = editable(*pod);
    const auto status = corev1::pod_editor(body).status();
    json::array conditions = status.view().conditions().document();
    for (auto& each : conditions)
      if (corev1::pod_condition(each).type() == "Ready")
        corev1::pod_condition_editor(each.as_object()).set_status("False").set_last_transition_time(now);
    status.set_conditions(conditions);
    steps.push_back(update(pods_type, std::move(body), "status"));
    steps.back().on_success = event{pod, true, "NodeNotReady", "Node is not ready"};
  }
  return steps;
}

corev1::node_condition ready_condition(corev1::node_status status) {
  return api::find_condition(status.conditions(), "Ready");
}

/// Undoes the faults of chaos tests at their deadlines. Returns whether it updates the node.
bool end_expired_faults(const api::object_ptr& node, api::time_point now, plan& out) {
  if (faults::records_of(node->body()).empty()) return false;
  auto body = editable(*node);
  // After an administrator has uncordoned the node, the record must not undo a later cordon.
  const bool cordoned = corev1::node(*node).spec().unschedulable();
  const auto ended = faults::end_records(
      body, [&](const auto& record) { return record.until <= now || (record.uncordon && !cordoned); });
  for (const auto& record : faults::records_of(body))
    out.look_again_after(record.until - now);
  for (const auto& record : ended)
    out.events.push_back({node, false, "FaultEnded", fmt::format("Ended the fault {} of a chaos test", record.fault)});
  if (!ended.empty()) out.then(update(nodes_type, std::move(body)));
  return !ended.empty();
}

} // namespace

event registered_event(const api::object_ptr& node) {
  return {node, false, "RegisteredNode",
          fmt::format("Node {0} event: Registered Node {0} in Controller", node->name())};
}

event removing_event(const api::object_ptr& node) {
  return {node, false, "RemovingNode", fmt::format("Node {0} event: Removing Node {0} from Controller", node->name())};
}

std::string_view loss_taint(corev1::node_status status) noexcept {
  const auto ready = ready_condition(status).status();
  return ready == "False" ? not_ready : ready == "Unknown" ? unreachable : std::string_view();
}

bool is_loss_taint(corev1::taint taint) noexcept { return evicts(taint.key(), taint.effect()); }

bool is_given_up(corev1::node node) noexcept { return std::ranges::any_of(node.spec().taints(), is_loss_taint); }

node_health observe(const node_lifecycle_view& view, const api::object_key& key, const node_health* before,
                    api::time_point now) {
  node_health out;
  auto node = view.nodes.find(key);
  auto lease = view.leases.find({"kube-node-lease", key.name});
  if (lease) out.renewed = coordinationv1::lease(*lease).spec().renew_time();
  if (node) out.heartbeat = ready_condition(node->status()).last_heartbeat_time();
  bool same = before && before->renewed == out.renewed && before->heartbeat == out.heartbeat;
  out.seen = same ? before->seen : now;
  if (same) out.earlier_silence = before->earlier_silence;
  if (!before && out.renewed)
    out.earlier_silence = std::clamp<api::duration>(now - *out.renewed, api::duration{0}, view.config.grace / 2);
  return out;
}

bool is_healthy(const api::object& node, const node_health& health, const node_lifecycle_config& config,
                api::time_point now) {
  return api::is_node_ready(node) && now < health.seen + config.grace - health.earlier_silence;
}

plan plan_node_lifecycle(const node_lifecycle_view& view, const api::object_key& key, const node_health& health,
                         api::time_point now) {
  plan out;
  auto node = view.nodes.find(key);
  if (!node || node->deleting()) return out;
  auto grace = ready_condition(node->status()) ? view.config.grace - health.earlier_silence : view.config.startup_grace;
  std::optional<json::object> unknown;
  if (health.seen + grace <= now) make_unknown(*node, unknown.emplace(node->status(), json::storage_ptr()), now);
  else out.look_again_after(health.seen + grace - now);
  const auto& status = unknown ? *unknown : node->status();
  if (unknown && !same_status(status, node->status())) {
    // An informer that is behind must not make a healthy node look unresponsive.
    if (const auto lease = view.leases.find({"kube-node-lease", key.name})) {
      step check;
      check.what = action::confirm_current;
      check.type = {"coordination.k8s.io", "leases"};
      check.key = lease->key();
      check.resource_version = std::to_string(lease->revision());
      out.then(std::move(check));
    }
    auto write = update_status(nodes_type, *node, status);
    if (api::is_node_ready(*node))
      write.on_success =
          event{node, false, "NodeNotReady", fmt::format("Node {} status is now: NodeNotReady", key.name)};
    out.then(std::move(write));
    out.reason = "the node is unresponsive";
  } else if (!end_expired_faults(node, now, out)) {
    // A node's taints are written in a turn of their own: the status has a newer version now.
    json::object spec(node->spec(), json::storage_ptr());
    set_taints(corev1::node_spec_editor(spec), *node, wanted_taints(*node, status), now);
    if (!api::semantically_equal(spec, node->spec())) {
      auto body = editable(*node);
      body["spec"] = std::move(spec);
      out.then(update(nodes_type, std::move(body)));
    }
  }
  if (const auto ready = ready_condition(status); ready && ready.status() != "True")
    out.then(mark_pods(view, *node, now));
  return out;
}

} // namespace troupe::policies::controllers
