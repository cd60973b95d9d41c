#include "policies/controller_manager/daemon_set/daemon_set.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_index.hpp"
#include "policies/controller_manager/daemon_set/daemon_set_rollout.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <set>

namespace troupe::policies::controllers {

namespace {

constexpr api::duration first_pause = std::chrono::seconds(1), longest_pause = std::chrono::minutes(15);

/// The number of pods that one pass may create, and also delete. Each pass reads all nodes that are
/// changing, so a fixed number would make the cost of removing all pods quadratic.
std::size_t burst_max(std::size_t nodes) { return std::max<std::size_t>(250, (nodes + 7) / 8); }

/// One turn of work on one DaemonSet.
class daemon_turn {
public:
  daemon_turn(const daemon_set_view& view, api::object_ptr set, const daemon_revisions& revisions,
              const daemon_selection& selected, daemon_backoff& backoff, api::time_point now)
      : set_(std::move(set)), revisions_(revisions), all_pods_(view.pods), owned_(selected.pods),
        omitted_(selected.omitted), backoff_(backoff), now_(now),
        min_ready_seconds_(appsv1::daemon_set(*set_).spec().min_ready_seconds()), surges_(allows_surge(*set_)),
        burst_max_(burst_max(view.nodes.size())) {
    for (auto& pod : owned_)
      if (auto node = target_node_of(*pod); !node.empty()) by_node_[std::string(node)].push_back(pod);
    for (auto& [node, here] : by_node_)
      sort_daemons(here);
    daemon_places places(*set_);
    for (auto& node : selected.nodes)
      look_at(*node, places.on(*node));
    drop_strays(view.nodes);
  }

  plan run() {
    auto changes = std::move(changes_);
    // Kubernetes' controller, too, goes on with an update only when nothing else is to be done.
    if (changes.empty()) {
      auto with_all = by_node_;
      for (auto& node : wanted_)
        with_all.try_emplace(node);
      changes = roll_daemons({*set_, revisions_.hash, wanted_, now_, omitted_}, with_all);
    }
    remove_pods(changes.removals);
    create_pods(changes.nodes);
    write_status();
    // A revision that no selected pod has may still be in use on an omitted node.
    if (!remove_old_daemon_revisions(*set_, revisions_.old, owned_).empty())
      out_.then(remove_old_daemon_revisions(*set_, revisions_.old, all_pods_.controlled_by(set_->ns(), set_->uid())));
    return std::move(out_);
  }

private:
  void look_at(const api::object& node, daemon_places::verdict place) {
    auto found = by_node_.find(node.name());
    if (place.runs) wanted_.emplace(node.name());
    if (found == by_node_.end()) {
      if (place.runs) changes_.nodes.emplace_back(node.name());
      return;
    }
    misplaced_ += !place.runs;
    std::vector<api::object_ptr> running;
    for (auto& pod : found->second) {
      if (pod->deleting()) continue;
      if (place.stays && !api::is_terminal(*pod))
        running.push_back(pod);
      else if (!place.stays || may_replace(*pod, node))
        changes_.removals.push_back(pod);
    }
    if (!place.stays) return;
    if (surges_) return keep_pair(node, running, place.runs);
    for (std::size_t i = 1; i < running.size(); ++i)
      changes_.removals.push_back(running[i]);
  }

  bool may_replace(const api::object& pod, const api::object& node) {
    if (corev1::pod(pod).status().phase() == "Succeeded") {
      out_.events.push_back({set_, false, "SucceededDaemonPod",
                             fmt::format("Found succeeded daemon pod {} on node {}, will try to delete it",
                                         pod.key().text(), node.name())});
      return true;
    }
    auto place =
        fmt::format("{}/{}/{}", set_->uid(), appsv1::daemon_set(*set_).status().observed_generation(), node.name());
    if (auto left = backoff_.left(place, now_); left > api::duration{}) {
      out_.look_again_after(left);
      return false;
    }
    backoff_.note(place, now_);
    out_.events.push_back(
        {set_, true, "FailedDaemonPod",
         fmt::format("Found failed daemon pod {} on node {}, will try to kill it", pod.key().text(), node.name())});
    return true;
  }

  /// Two pods may be on a node while the old one works and the new one does not yet.
  void keep_pair(const api::object& node, const std::vector<api::object_ptr>& running, bool wanted) {
    if (running.empty() && wanted) changes_.nodes.emplace_back(node.name());
    if (running.size() <= 1) return;
    api::object_ptr fresh, old;
    for (auto& pod : running) {
      auto& slot = label_of(*pod, revision_hash_label) == revisions_.hash ? fresh : old;
      if (slot)
        changes_.removals.push_back(pod);
      else
        slot = pod;
    }
    if (fresh && old && (!api::is_pod_ready(*old) || is_available(*fresh, min_ready_seconds_, now_)))
      changes_.removals.push_back(old);
  }

  /// No kubelet ends what waits for a node that is gone, and the collector only takes what was bound.
  void drop_strays(const api::object_table& nodes) {
    for (auto& [node, here] : by_node_) {
      if (nodes.find({"", node})) continue;
      for (auto& pod : here)
        if (!pod->deleting() && corev1::pod(*pod).spec().node_name().empty()) changes_.removals.push_back(pod);
    }
  }

  void remove_pods(const std::vector<api::object_ptr>& pods) {
    batch steps;
    for (auto& pod : pods) {
      if (steps.size() == burst_max_) break;
      steps.push_back(pod_deletion(set_, *pod));
    }
    if (!steps.empty()) out_.reason = fmt::format("deletes {} pods", steps.size());
    out_.then(std::move(steps));
  }

  void create_pods(const std::vector<std::string>& nodes) {
    if (nodes.empty()) return;
    auto body = daemon_pod(*set_, revisions_.hash);
    std::vector<step> steps;
    const auto burst = copies_per_plan(body, burst_max_);
    for (auto& node : nodes) {
      if (steps.size() == burst) break;
      auto pinned = body;
      pin_to_node(pinned, node);
      steps.push_back(pod_creation(set_, std::move(pinned)));
    }
    out_.reason = fmt::format("creates {} pods for {} nodes", steps.size(), wanted_count());
    for (auto& b : slow_start(std::move(steps)))
      out_.then(std::move(b));
  }

  [[nodiscard]] std::int64_t wanted_count() const { return std::ssize(wanted_) + omitted_.total(); }

  json::object counted() {
    std::int64_t current = omitted_.total() - omitted_.missing, updated = omitted_.starting + omitted_.available;
    std::int64_t ready = omitted_.outdated + omitted_.available, available = ready;
    for (auto& [node, here] : by_node_) {
      if (!wanted_.contains(node)) continue;
      auto& first = *here.front();
      ++current;
      ready += api::is_pod_ready(first);
      available += is_available(first, min_ready_seconds_, now_);
      updated += is_updated(*set_, first, revisions_.hash);
    }
    auto wanted = wanted_count();
    json::object status(set_->status(), json::storage_ptr());
    const appsv1::daemon_set_status_editor editor(status);
    editor.set_current_number_scheduled(current)
        .set_number_misscheduled(misplaced_)
        .set_desired_number_scheduled(wanted)
        .set_number_ready(ready)
        .set_observed_generation(set_->generation());
    updated ? editor.set_updated_number_scheduled(updated) : editor.clear_updated_number_scheduled();
    available ? editor.set_number_available(available) : editor.clear_number_available();
    wanted != available ? editor.set_number_unavailable(wanted - available) : editor.clear_number_unavailable();
    revisions_.collisions ? editor.set_collision_count(revisions_.collisions) : editor.clear_collision_count();
    return status;
  }

  /// Also after a failure: what is there does not depend on what could not be done.
  void write_status() {
    auto status = counted();
    for (auto& pod : owned_)
      requeue_when_available(out_, *pod, min_ready_seconds_, now_);
    if (same_status(status, set_->status())) return;
    auto s = update_status(daemon_sets_type, *set_, std::move(status));
    if (!out_.batches.empty()) out_.after_failure = [s](const error&) { return batch{s}; };
    out_.then(std::move(s));
  }

  api::object_ptr set_;
  const daemon_revisions& revisions_;
  const api::object_table& all_pods_;
  const std::vector<api::object_ptr>& owned_;
  daemon_node_counts omitted_;
  daemon_backoff& backoff_;
  api::time_point now_;
  std::int64_t min_ready_seconds_;
  bool surges_;
  std::size_t burst_max_;
  daemon_pods by_node_;
  std::set<std::string, std::less<>> wanted_; ///< nodes that shall have a pod
  std::int64_t misplaced_ = 0;                ///< nodes that have one all the same
  daemon_changes changes_;
  plan out_;
};

/// Returns nothing if the pass must read all pods, because the set or its revisions have changed.
std::optional<plan> plan_from_index(const daemon_set_view& view, const api::object_ptr& set,
                                    const revision_list& revisions, daemon_backoff& backoff, api::time_point now) {
  auto* nodes = view.index ? view.index->find(*set) : nullptr;
  if (!nodes || !revisions.adoptions.empty()) return std::nullopt;
  if (!record_equivalent_templates(set, revisions_type, revisions.all).empty()) return std::nullopt;
  const auto known = daemon_revisions_of(*set, revisions.all, {}, view.revisions);
  if (!known.changes.empty() || known.hash != nodes->hash()) return std::nullopt;
  const auto selected = nodes->select(view.nodes, view.pods, burst_max(view.nodes.size()), now);
  return daemon_turn(view, set, known, selected, backoff, now).run();
}

} // namespace

api::duration daemon_backoff::left(const std::string& place, api::time_point now) const {
  auto found = entries_.find(place);
  // A clock that was set back must not make a pause longer.
  if (found == entries_.end() || now < found->second.last) return {};
  return std::max(api::duration{}, found->second.last + found->second.delay - now);
}

void daemon_backoff::note(const std::string& place, api::time_point now) {
  std::erase_if(entries_, [&](auto& e) { return now - e.second.last > 2 * longest_pause; });
  auto [at, fresh] = entries_.try_emplace(place, entry{first_pause, now});
  if (!fresh) at->second = {queueing::backoff_delay(at->second.delay, longest_pause, 1), now};
}

plan plan_daemon_set(const daemon_set_view& view, const api::object_key& key, daemon_backoff& backoff,
                     api::time_point now) {
  auto set = view.daemon_sets.find(key);
  // Who deletes the set says what becomes of its pods and revisions.
  if (!set || set->deleting()) return {};
  plan out;
  auto selector = api::label_selector::from(appsv1::daemon_set(*set).spec().selector());
  if (!selector) return out;
  if (selector->selects_everything()) {
    out.events.push_back(
        {set, true, "SelectingAll", "This daemon set is selecting all pods. A non-empty selector is required."});
    return out;
  }
  claimant who{*set, "apps/v1", "DaemonSet"};
  auto revisions = revisions_of(who, *selector, view.revisions);
  if (auto incremental = plan_from_index(view, set, revisions, backoff, now)) return std::move(*incremental);
  if (view.index) view.index->forget(*set);
  auto pods = claim(who, pods_type, *selector, owned_and_orphans(view.pods, *set));
  std::ranges::move(pods.changes, std::back_inserter(revisions.adoptions));
  // What changes hands is not changed with the same breath: the second update would find a newer version.
  if (!revisions.adoptions.empty()) {
    out.then(std::move(revisions.adoptions));
    out.reason = "adopts and releases";
    return out;
  }
  out.then(record_equivalent_templates(set, revisions_type, revisions.all));
  if (!out.batches.empty()) return out;
  auto known = daemon_revisions_of(*set, revisions.all, pods.owned, view.revisions);
  if (known.changes.empty()) {
    const daemon_selection all{view.nodes.in_namespace(""), std::move(pods.owned)};
    if (view.index) view.index->remember({set, *selector, known.hash, all});
    return daemon_turn(view, set, known, all, backoff, now).run();
  }
  // Pods are made when their revision is there.
  out.then(std::move(known.changes));
  if (known.collisions != appsv1::daemon_set(*set).status().collision_count().value_or(0)) {
    json::object status(set->status(), json::storage_ptr());
    appsv1::daemon_set_status_editor(status).set_collision_count(known.collisions);
    out.then(update_status(daemon_sets_type, *set, std::move(status)));
  }
  out.reason = "writes a revision";
  return out;
}

namespace {

std::string_view hash_of(const api::object& labeled) noexcept { return label_of(labeled, revision_hash_label); }

step with_hash(const api::group_resource& type, const api::object& object, std::string_view hash) {
  auto body = editable(object);
  edit_metadata(body).set_in_labels(revision_hash_label, hash);
  return update(type, std::move(body));
}

/// Of several revisions with one template the newest stays.
void merge_into(const api::object& kept, const std::vector<api::object_ptr>& same,
                const std::vector<api::object_ptr>& pods, batch& changes) {
  std::set<std::string_view> merged;
  for (auto& r : same)
    if (r->uid() != kept.uid()) merged.insert(hash_of(*r));
  for (auto& pod : pods)
    if (merged.contains(hash_of(*pod))) changes.push_back(with_hash(pods_type, *pod, hash_of(kept)));
  if (!changes.empty()) return;
  for (auto& r : same)
    if (r->uid() != kept.uid()) changes.push_back(remove(revisions_type, *r));
}

} // namespace

daemon_revisions daemon_revisions_of(const api::object& set, const std::vector<api::object_ptr>& own,
                                     const std::vector<api::object_ptr>& pods, const api::object_table& revisions) {
  auto& pod_template = appsv1::daemon_set(set).spec().template_().document();
  daemon_revisions out;
  out.collisions = appsv1::daemon_set(set).status().collision_count().value_or(0);
  std::vector<api::object_ptr> same;
  for (auto& r : own) {
    // What somebody else has written may lack the label by which pods are told apart.
    if (hash_of(*r).empty()) out.changes.push_back(with_hash(revisions_type, *r, r->name()));
    (matches_template(*r, pod_template) ? same : out.old).push_back(r);
  }
  if (!out.changes.empty()) return out;
  auto next = out.old.empty() ? 1 : number_of_revision(*out.old.back()) + 1;
  if (same.empty()) {
    auto draft = draft_revision({set, "apps/v1", "DaemonSet"}, pod_template, revision_hash_label, next, out.collisions,
                                revisions, pods);
    out.hash = api::object_view(draft.body).labels()[revision_hash_label];
    out.collisions = draft.collisions;
    if (!draft.is_there) out.changes.push_back(create(revisions_type, std::move(draft.body)));
    return out;
  }
  auto& kept = *same.back();
  out.hash = hash_of(kept);
  if (same.size() > 1) merge_into(kept, same, pods, out.changes);
  if (out.changes.empty() && number_of_revision(kept) < next) {
    auto body = editable(kept);
    appsv1::controller_revision_editor(body).set_revision(next);
    out.changes.push_back(update(revisions_type, std::move(body)));
  }
  return out;
}

bool is_copy(const api::object& revision, const api::object_table& revisions) {
  const auto owner = controller_of(revision);
  if (!owner) return false;
  auto own = revisions.controlled_by(revision.ns(), owner.uid());
  return std::ranges::any_of(own, [&](auto& other) {
    return other->uid() != revision.uid() && matches_template(*other, pod_template_of(revision));
  });
}

batch remove_old_daemon_revisions(const api::object& set, const std::vector<api::object_ptr>& old,
                                  const std::vector<api::object_ptr>& pods) {
  auto excess =
      static_cast<std::int64_t>(old.size()) - appsv1::daemon_set(set).spec().revision_history_limit().value_or(10);
  batch out;
  if (excess <= 0) return out;
  std::set<std::string_view> in_use;
  for (auto& pod : pods)
    in_use.insert(hash_of(*pod));
  for (auto& r : old) {
    if (excess <= 0) break;
    if (in_use.contains(hash_of(*r))) continue;
    out.push_back(remove(revisions_type, *r));
    --excess;
  }
  return out;
}

} // namespace troupe::policies::controllers
