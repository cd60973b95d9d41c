#include "policies/controller_manager/daemon_set/daemon_set_rollout.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/scheduler/interface/node_info.hpp"
#include <algorithm>
#include <iterator>
#include <tuple>

namespace troupe::policies::controllers {

namespace {

/// Returns an empty optional unless the set uses rolling updates.
std::optional<appsv1::rolling_update_daemon_set> rolling_update(appsv1::daemon_set set) noexcept {
  const auto strategy = set.spec().update_strategy();
  if (!strategy.type().empty() && strategy.type() != "RollingUpdate") return std::nullopt;
  return strategy.rolling_update();
}

/// The pods of one node that are not on their way out; `odd` where there are several of a kind, which the rule for
/// single nodes puts right.
struct pair_on_node {
  api::object_ptr fresh, old;
  bool odd = false;
};

pair_on_node pair_of(const daemon_rollout& r, const std::vector<api::object_ptr>& pods) {
  pair_on_node out;
  for (auto& pod : pods) {
    if (pod->deleting()) continue;
    auto& slot = is_updated(r.set, *pod, r.hash) ? out.fresh : out.old;
    out.odd |= slot != nullptr;
    slot = pod;
  }
  return out;
}

bool works(const daemon_rollout& r, const api::object& pod) {
  return is_available(pod, appsv1::daemon_set(r.set).spec().min_ready_seconds(), r.now);
}

/// As many of the candidates as there is room for.
template <class T> void take(std::vector<T>& to, std::vector<T>& candidates, std::int64_t room) {
  auto count = std::clamp<std::int64_t>(room, 0, std::ssize(candidates));
  std::move(candidates.begin(), candidates.begin() + count, std::back_inserter(to));
}

daemon_changes replace_in_place(const daemon_rollout& r, const daemon_pods& pods, std::int64_t unavailable_max) {
  daemon_changes out;
  std::vector<api::object_ptr> candidates;
  std::int64_t unavailable = r.omitted.missing + r.omitted.starting;
  for (auto& [node, here] : pods) {
    auto pair = pair_of(r, here);
    if (pair.odd || !pair.fresh == !pair.old) {
      ++unavailable;
      continue;
    }
    // An unavailable old pod is replaced at once, but it still counts against maxUnavailable.
    const bool available = works(r, pair.fresh ? *pair.fresh : *pair.old);
    unavailable += !available;
    if (pair.old) (available ? candidates : out.removals).push_back(pair.old);
  }
  take(out.removals, candidates, unavailable_max - unavailable);
  return out;
}

daemon_changes replace_beside(const daemon_rollout& r, const daemon_pods& pods, std::int64_t surge_max) {
  daemon_changes out;
  std::vector<std::string> candidates;
  std::vector<api::object_ptr> misscheduled;
  std::int64_t surplus = 0, available = r.omitted.outdated + r.omitted.available;
  for (auto& [node, here] : pods) {
    auto pair = pair_of(r, here);
    if (const auto& serving = pair.old ? pair.old : pair.fresh; serving && !pair.odd) available += works(r, *serving);
    surplus += pair.odd;
    if (pair.odd || !pair.old) continue;
    // A new pod could not be scheduled here, so the old one is deleted when enough others are available.
    if (!pair.fresh && !r.wanted.contains(node))
      (works(r, *pair.old) ? misscheduled : out.removals).push_back(pair.old);
    else if (!pair.fresh)
      (works(r, *pair.old) ? candidates : out.nodes).push_back(node);
    else if (works(r, *pair.fresh))
      out.removals.push_back(pair.old);
    else
      ++surplus;
  }
  take(out.removals, misscheduled, available - std::ssize(r.wanted) - r.omitted.total());
  take(out.nodes, candidates, surge_max - surplus);
  return out;
}

} // namespace

bool allows_surge(const api::object& set) noexcept {
  const auto rolling = rolling_update(set);
  return rolling && number_or_share(rolling->max_surge(), 100, rounding::up) > 0;
}

std::int64_t rollout_width(const api::object& set, std::int64_t nodes) {
  const auto rolling = rolling_update(set);
  if (!rolling) return 0;
  if (const auto surge = number_or_share(rolling->max_surge(), nodes, rounding::up); surge > 0) return surge;
  // A rollout that may neither lack a pod nor have one more would never end.
  return std::max<std::int64_t>(1, number_or_share(rolling->max_unavailable(), nodes, rounding::up));
}

daemon_changes roll_daemons(const daemon_rollout& r, const daemon_pods& pods) {
  const auto rolling = rolling_update(r.set);
  if (!rolling) return {};
  const auto total = std::ssize(r.wanted) + r.omitted.total();
  const auto width = rollout_width(r.set, total);
  const bool surges = number_or_share(rolling->max_surge(), total, rounding::up) > 0;
  return surges ? replace_beside(r, pods, width) : replace_in_place(r, pods, width);
}

void sort_daemons(std::vector<api::object_ptr>& pods) {
  std::ranges::sort(pods, {}, [](auto& pod) {
    return std::tuple(corev1::pod(*pod).spec().node_name().empty(), metadata_of(*pod).creation_timestamp(),
                      pod->name());
  });
}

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
