#include "policies/controller_manager/daemon_set/daemon_set_pod.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

constexpr std::string_view template_generation_annotation = "deprecated.daemonset.template.generation";

/// Replaces a toleration that differs only in `tolerationSeconds`, because daemons stay indefinitely.
void tolerate(json::array& all, std::string_view key, std::string_view effect) {
  json::object wanted{{"key", key}, {"operator", "Exists"}, {"effect", effect}};
  auto same = std::ranges::find_if(all, [&](corev1::toleration t) {
    return t.key() == key && t.effect() == effect && t.operator_() == "Exists" && t.value().empty();
  });
  if (same == all.end())
    all.push_back(std::move(wanted));
  else
    *same = std::move(wanted);
}

void add_tolerations(corev1::pod_spec_editor spec) {
  json::array all = spec.view().tolerations().document();
  // No kubelet or network that is gone for a while is a reason to make daemons anew.
  for (auto key : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"})
    tolerate(all, key, "NoExecute");
  for (auto key : {"node.kubernetes.io/disk-pressure", "node.kubernetes.io/memory-pressure",
                   "node.kubernetes.io/pid-pressure", "node.kubernetes.io/unschedulable"})
    tolerate(all, key, "NoSchedule");
  // What brings the network up must run before it is there.
  if (spec.view().host_network()) tolerate(all, "node.kubernetes.io/network-unavailable", "NoSchedule");
  spec.set_tolerations(all);
}

std::string_view generation_of(const api::object& set) noexcept {
  return annotation_of(set, template_generation_annotation);
}

} // namespace

json::object daemon_pod(const api::object& set, std::string_view hash) {
  auto body = pod_from_template(appsv1::daemon_set(set).spec().template_(), set, "apps/v1", "DaemonSet");
  const corev1::pod_editor pod(body);
  if (auto generation = generation_of(set); !generation.empty())
    pod.metadata().set_in_labels(template_generation_label, generation);
  if (!hash.empty()) pod.metadata().set_in_labels(revision_hash_label, hash);
  add_tolerations(pod.spec());
  return body;
}

void pin_to_node(json::object& pod, std::string_view node) {
  const auto required =
      corev1::pod_editor(pod).spec().affinity().node_affinity().required_during_scheduling_ignored_during_execution();
  const auto term = required.clear_node_selector_terms().add_to_node_selector_terms();
  term.add_to_match_fields().set_key("metadata.name").set_operator("In").add_to_values(node);
}

std::string_view target_node_of(corev1::pod pod) noexcept {
  if (auto node = pod.spec().node_name(); !node.empty()) return node;
  const auto required = pod.spec().affinity().node_affinity().required_during_scheduling_ignored_during_execution();
  for (const auto term : required.node_selector_terms())
    for (const auto field : term.match_fields())
      if (field.key() == "metadata.name" && field.operator_() == "In" && field.values().size() == 1)
        return field.values()[0];
  return {};
}

bool is_updated(const api::object& set, const api::object& pod, std::string_view hash) noexcept {
  if (!hash.empty() && label_of(pod, revision_hash_label) == hash) return true;
  auto generation = generation_of(set);
  return !generation.empty() && label_of(pod, template_generation_label) == generation;
}

daemon_places::daemon_places(const api::object& set)
    : pod_(scheduling::make_pod_info(api::object::make(daemon_pod(set, {})))) {}

daemon_places::verdict daemon_places::on(const api::object& node) const {
  if (!pod_->node_name.empty() && pod_->node_name != node.name()) return {};
  if (!scheduling::node_affinity::matches(*pod_, node.name(), node.labels())) return {};
  verdict out{true, true};
  for (const auto each : corev1::node(node).spec().taints()) {
    scheduling::taint taint{std::string(each.key()), std::string(each.value()), std::string(each.effect())};
    if (taint.effect == "PreferNoSchedule" ||
        std::ranges::any_of(pod_->tolerations, [&](auto& x) { return x.tolerates(taint); }))
      continue;
    out.runs = false;
    if (taint.effect == "NoExecute") out.stays = false;
  }
  return out;
}

} // namespace troupe::policies::controllers
