#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/controller_revisions.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/deployment/deployment_state.hpp"
#include "policies/controller_manager/replica_set/replica_set.hpp"
#include "policies/controller_manager/stateful_set/stateful_set_pod.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <map>
#include <set>

namespace troupe::policies::controllers {

namespace {

const api::group_resource stateful_sets_type{"apps", "statefulsets"};

void append(batch& to, batch from) { std::ranges::move(from, std::back_inserter(to)); }

/// Phase and Ready condition both say that the pod works.
bool runs_and_is_ready(const api::object& pod) noexcept {
  return corev1::pod(pod).status().phase() == "Running" && api::is_pod_ready(pod);
}

/// The revision that the pod was made from; empty if it does not say.
std::string_view revision_of_pod(const api::object& pod) noexcept { return label_of(pod, revision_hash_label); }

/// One turn of work on one StatefulSet.
class stateful_turn {
public:
  stateful_turn(const stateful_set_view& view, api::object_ptr set, revision_choice revisions,
                std::vector<api::object_ptr> pods, api::time_point now)
      : view_(view), set_(std::move(set)), revisions_(std::move(revisions)), owned_(std::move(pods)), now_(now),
        range_(ordinals_of(*set_)), ordered_(spec().pod_management_policy() != "Parallel") {
    for (auto& pod : owned_)
      if (auto identity = stateful_identity_of(pod->name())) pods_[identity->ordinal] = pod;
  }

  plan run(const std::vector<api::object_ptr>& own_revisions) {
    // Scaling comes before rolling updates, and pods that are wanted before those that are not.
    if (!set_->deleting() && recreate() == progress::goes_on && keep_wanted() == progress::goes_on &&
        drop_unwanted() == progress::goes_on)
      roll();
    write_status();
    std::set<std::string, std::less<>> in_use{revisions_.current, revisions_.update};
    for (auto& pod : owned_) in_use.emplace(revision_of_pod(*pod));
    out_.then(remove_old_revisions(*set_, own_revisions, in_use));
    for (auto& pod : owned_)
      if (runs_and_is_ready(*pod)) requeue_when_available(out_, *pod, spec().min_ready_seconds(), now_);
    return std::move(out_);
  }

private:
  enum class progress { waits, goes_on };

  [[nodiscard]] appsv1::stateful_set_spec spec() const { return set_->spec(); }

  [[nodiscard]] bool updates_by_rolling() const {
    return spec().update_strategy().type() != "OnDelete" && spec().update_strategy().type() != "Recreate";
  }

  /// With the Recreate strategy, no pod is created while a pod of another revision exists.
  progress recreate() {
    auto result = progress::goes_on;
    if (spec().update_strategy().type() != "Recreate") return result;
    batch claim_changes, removals;
    for (const auto& [ordinal, pod] : pods_) {
      if (revision_of_pod(*pod) == revisions_.update) continue;
      result = progress::waits;
      if (pod->deleting()) continue;
      // The retention policy applies to a pod that the same change also scales away.
      append(claim_changes, claim_owners({set_, ordinal, pod}));
      removals.push_back(removal(*pod, "deletes all pods of old revisions"));
      if (removals.size() + claim_changes.size() >= deletions_per_plan(pods_.size())) break;
    }
    out_.then(std::move(claim_changes));
    for (auto& b : slow_start(std::move(removals))) out_.then(std::move(b));
    return result;
  }

  /// A pod to make, after the claims that it needs.
  struct creation {
    batch claims;
    step pod;
  };

  progress keep_wanted() {
    batch repairs;
    std::vector<creation> creations;
    auto result = progress::goes_on;
    const auto burst = copies_per_plan(set_->spec(), burst_replicas_max);
    for (auto i = range_.first; i < range_.first + range_.count; ++i) {
      auto found = pods_.find(i);
      auto here = found == pods_.end() ? make(i, creations) : keep(i, found->second, repairs);
      if (here == progress::waits && ordered_) result = progress::waits;
      // The rest of a burst follows when this one is done.
      if (creations.size() == burst || repairs.size() >= burst) result = progress::waits;
      if (result == progress::waits) break;
    }
    out_.then(std::move(repairs));
    begin(std::move(creations));
    return result;
  }

  progress make(std::int64_t ordinal, std::vector<creation>& creations) {
    claim_user user{set_, ordinal, nullptr};
    auto name = stateful_pod_name(*set_, ordinal);
    // Two pods with one identity could write to the same data.
    if (view_.pods.find({std::string(set_->ns()), name})) {
      out_.reason = fmt::format("waits for the name {}", name);
      return progress::waits;
    }
    if (auto obstacle = obstacle_of(user, view_.claims); !obstacle.reason.empty()) {
      if (obstacle.warn) out_.events.push_back(told("Create", name, obstacle.reason));
      out_.reason = obstacle.reason;
      return progress::waits;
    }
    auto s = create(pods_type, new_pod(ordinal));
    s.on_success = told("Create", name);
    s.on_failure = told("Create", name, "{error}");
    auto claims_first = missing_claims(user, view_.claims);
    append(claims_first, claim_owners(user));
    creations.push_back({std::move(claims_first), std::move(s)});
    return progress::waits;
  }

  /// Below the partition pods keep the current revision, whatever happens to them; without one, those that the rollout
  /// has not reached. That needs ordered pods, because a parallel rollout replaces unavailable pods first.
  json::object new_pod(std::int64_t ordinal) const {
    const auto strategy = spec().update_strategy();
    const auto rolling = strategy.rolling_update();
    auto old = rolling || !ordered_ ? rolling.partition().value_or(0) : std::ranges::count_if(owned_, [&](auto& pod) {
      return !pod->deleting() && revision_of_pod(*pod) == revisions_.current;
    });
    if (updates_by_rolling() && ordinal < range_.first + old)
      return stateful_pod(*set_, revisions_.current_template, revisions_.current, ordinal);
    return stateful_pod(*set_, spec().template_(), revisions_.update, ordinal);
  }

  /// Grows like `slow_start`; what stands before a pod that cannot be made is made all the same.
  void begin(std::vector<creation> creations) {
    std::size_t at = 0;
    for (std::size_t size = 1; at < creations.size(); size *= 2) {
      batch claims, pods;
      for (auto end = std::min(at + size, creations.size()); at < end; ++at) {
        append(claims, std::move(creations[at].claims));
        pods.push_back(std::move(creations[at].pod));
      }
      out_.then(std::move(claims));
      out_.then(std::move(pods));
    }
    if (!creations.empty()) out_.reason = fmt::format("creates {} pods of {}", creations.size(), range_.count);
  }

  progress keep(std::int64_t ordinal, const api::object_ptr& pod, batch& repairs) {
    claim_user user{set_, ordinal, pod};
    // Evicted pods may end as Succeeded: whatever the containers said, the pod is to run.
    if (api::is_terminal(*pod)) {
      if (!pod->deleting()) repairs.push_back(removal(*pod, "replaces a finished pod"));
      return progress::waits;
    }
    bool pending = corev1::pod(*pod).status().phase() == "Pending";
    bool waits = ordered_ && (pod->deleting() || !is_settled(*pod));
    // Without its claims a pod stays pending for ever.
    if (pending || !has_stateful_volumes(*set_, *pod)) append(repairs, missing_claims(user, view_.claims));
    if (pending || !waits) append(repairs, claim_owners(user));
    if (waits) return progress::waits;
    correct(*pod, repairs);
    return progress::goes_on;
  }

  /// Adopted pods may lack what those of the controller have.
  void correct(const api::object& pod, batch& repairs) const {
    if (has_stateful_volumes(*set_, pod) && has_stateful_labels(pod)) return;
    auto s = update(pods_type, corrected_stateful_pod(*set_, pod));
    s.on_success = told("Update", pod.name());
    s.on_failure = told("Update", pod.name(), "{error}");
    repairs.push_back(std::move(s));
  }

  progress drop_unwanted() {
    std::vector<api::object_ptr> unwanted;
    api::object_ptr first_broken;
    batch claim_changes;
    for (auto& [ordinal, pod] : pods_) {
      if (range_.contains(ordinal)) continue;
      if (!first_broken && !is_healthy(*pod)) first_broken = pod;
      unwanted.push_back(pod);
      if (claim_changes.size() < steps_together_max) append(claim_changes, claim_owners({set_, ordinal, pod}));
    }
    // A pod is deleted only after its claims have their owners.
    const bool has_more_claims = claim_changes.size() >= steps_together_max;
    out_.then(std::move(claim_changes));
    if (has_more_claims) return progress::waits;
    if (unwanted.empty()) return progress::goes_on;
    if (ordered_) {
      // Of several broken ones the first is the one that may go before it works.
      auto& last = unwanted.back();
      if (!last->deleting() && (last == first_broken || is_settled(*last))) out_.then(removal(*last, "scales down"));
      return progress::waits;
    }
    std::vector<step> removals;
    const auto burst = deletions_per_plan(pods_.size());
    for (auto pod = unwanted.rbegin(); pod != unwanted.rend() && removals.size() < burst; ++pod)
      if (!(*pod)->deleting()) removals.push_back(removal(**pod, "scales down"));
    for (auto& b : slow_start(std::move(removals))) out_.then(std::move(b));
    return progress::goes_on;
  }

  /// Replaces outdated pods from the highest ordinal down, within `maxUnavailable`. Unavailable pods come first:
  /// replacing them costs no availability, and they would otherwise block the update that repairs them.
  void roll() {
    if (!updates_by_rolling()) return;
    const auto rolling = spec().update_strategy().rolling_update();
    const auto partition = std::min(rolling.partition().value_or(0), range_.count);
    auto budget =
        std::max<std::int64_t>(1, number_or_share(rolling.max_unavailable(), range_.count - partition, rounding::down));
    std::vector<const api::object*> outdated;
    for (auto i = range_.first + range_.count - 1; i >= range_.first + partition && budget > 0; --i) {
      const auto found = pods_.find(i);
      const auto* pod = found == pods_.end() ? nullptr : found->second.get();
      if (pod && revision_of_pod(*pod) != revisions_.update && !pod->deleting() && !api::is_terminal(*pod))
        outdated.push_back(pod);
      else if (!pod || !is_healthy(*pod))
        --budget;
    }
    std::ranges::stable_partition(outdated, [&](const auto* pod) { return !is_settled(*pod); });
    outdated.resize(std::min({outdated.size(), static_cast<std::size_t>(budget), deletions_per_plan(pods_.size())}));
    batch removals;
    for (const auto* pod : outdated) removals.push_back(removal(*pod, "replaces a pod of an old revision"));
    out_.then(std::move(removals));
  }

  [[nodiscard]] bool is_settled(const api::object& pod) const {
    return runs_and_is_ready(pod) && is_available(pod, spec().min_ready_seconds(), now_);
  }
  [[nodiscard]] bool is_healthy(const api::object& pod) const { return is_settled(pod) && !pod.deleting(); }

  batch claim_owners(const claim_user& user) {
    auto found = own_claims(user, view_.claims);
    std::ranges::move(found.events, std::back_inserter(out_.events));
    return std::move(found.changes);
  }

  step removal(const api::object& pod, std::string reason) {
    auto s = remove(pods_type, pod);
    s.on_success = told("Delete", pod.name());
    s.on_failure = told("Delete", pod.name(), "{error}");
    out_.reason = std::move(reason);
    return s;
  }

  /// In the words of Kubernetes: "Create Pod web-0 in StatefulSet web successful".
  [[nodiscard]] event told(std::string_view what, std::string_view pod, std::string_view error = {}) const {
    auto text = fmt::format("{} Pod {} in StatefulSet {} ", what, pod, set_->name());
    if (error.empty()) return {set_, false, fmt::format("Successful{}", what), text + "successful"};
    return {set_, true, fmt::format("Failed{}", what), fmt::format("{}failed error: {}", text, error)};
  }

  /// Also after a failure: what is there does not depend on what could not be done.
  void write_status() {
    auto status = stateful_status(*set_, revisions_, owned_, now_);
    if (same_status(status, set_->status())) return;
    const auto recreates = [](const json::object& of) {
      return condition_reason(of, "Progressing") == "RecreateInProgress";
    };
    const bool starts_recreate = recreates(status) && !recreates(set_->status());
    auto s = update_status(stateful_sets_type, *set_, std::move(status));
    if (starts_recreate) s.on_success = event{set_, false, "RecreateStarted", "Deleting all pods for Recreate update"};
    if (!out_.batches.empty()) out_.after_failure = [s](const error&) { return batch{s}; };
    out_.then(std::move(s));
  }

  const stateful_set_view& view_;
  api::object_ptr set_;
  revision_choice revisions_;
  std::vector<api::object_ptr> owned_;
  api::time_point now_;
  ordinal_range range_;
  bool ordered_;
  std::map<std::int64_t, api::object_ptr> pods_; ///< by ordinal
  plan out_;
};

/// What the set does not select by name, it neither keeps nor adopts, whatever the labels say.
claims claim_pods(const api::object& set, const api::label_selector& selector, const api::object_table& pods) {
  auto candidates = owned_and_orphans(pods, set);
  auto strangers = std::ranges::stable_partition(candidates, [&](auto& pod) {
    auto identity = stateful_identity_of(pod->name());
    return identity && identity->set == set.name();
  });
  auto none = api::label_selector::nothing();
  auto released = claim({set, "apps/v1", "StatefulSet"}, pods_type, none, {strangers.begin(), strangers.end()});
  candidates.erase(strangers.begin(), strangers.end());
  auto out = claim({set, "apps/v1", "StatefulSet"}, pods_type, selector, candidates);
  append(out.changes, std::move(released.changes));
  return out;
}

} // namespace

plan plan_stateful_set(const stateful_set_view& view, const api::object_key& key, api::time_point now) {
  auto set = view.stateful_sets.find(key);
  if (!set) return {};
  auto selector = api::label_selector::from(appsv1::stateful_set(*set).spec().selector());
  if (!selector || selector->selects_everything()) return {};
  plan out;
  auto revisions = revisions_of({*set, "apps/v1", "StatefulSet"}, *selector, view.revisions);
  auto pods = claim_pods(*set, *selector, view.pods);
  append(revisions.adoptions, std::move(pods.changes));
  // What changes hands is not changed with the same breath: the second update would find a newer version.
  if (!revisions.adoptions.empty()) {
    out.then(std::move(revisions.adoptions));
    out.reason = "adopts and releases";
    return out;
  }
  out.then(record_equivalent_templates(set, revisions_type, revisions.all));
  if (!out.batches.empty()) return out;
  auto choice = choose_revisions(*set, revisions.all, view.revisions, pods.owned);
  if (choice.changes.empty())
    return stateful_turn(view, set, std::move(choice), std::move(pods.owned), now).run(revisions.all);
  // Pods are made when their revision is there. The status must not name one that is not.
  out.then(std::move(choice.changes));
  if (choice.collisions != appsv1::stateful_set(*set).status().collision_count().value_or(0)) {
    json::object status(set->status(), json::storage_ptr());
    appsv1::stateful_set_status_editor(status).set_collision_count(choice.collisions);
    out.then(update_status(stateful_sets_type, *set, std::move(status)));
  }
  out.reason = "writes a revision";
  return out;
}

namespace {

constexpr std::string_view content_hash_label = "controller.kubernetes.io/hash";

} // namespace

revision_choice choose_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                                 const api::object_table& revisions, const std::vector<api::object_ptr>& pods) {
  auto& pod_template = appsv1::stateful_set(set).spec().template_().document();
  const auto status = appsv1::stateful_set(set).status();
  auto next = own.empty() ? 1 : number_of_revision(*own.back()) + 1;
  revision_choice out;
  out.collisions = status.collision_count().value_or(0);
  auto newest_first =
      std::ranges::find_if(own.rbegin(), own.rend(), [&](auto& r) { return matches_template(*r, pod_template); });
  if (newest_first == own.rend()) {
    auto draft = draft_revision({set, "apps/v1", "StatefulSet"}, pod_template, content_hash_label, next, out.collisions,
                                revisions, pods);
    out.update = api::object_view(draft.body).name();
    out.collisions = draft.collisions;
    if (!draft.is_there) out.changes.push_back(create(revisions_type, std::move(draft.body)));
  } else {
    out.update = (*newest_first)->name();
    if (newest_first != own.rbegin()) {
      auto body = editable(**newest_first);
      appsv1::controller_revision_editor(body).set_revision(next);
      out.changes.push_back(update(revisions_type, std::move(body)));
    }
  }
  auto before = status.current_revision();
  auto current = std::ranges::find_if(own, [&](auto& r) { return r->name() == before; });
  out.current = current == own.end() ? out.update : std::string(before);
  out.current_template =
      current == own.end() ? json::object(pod_template, json::storage_ptr()) : pod_template_of(**current);
  return out;
}

batch remove_old_revisions(const api::object& set, const std::vector<api::object_ptr>& own,
                           const std::set<std::string, std::less<>>& in_use) {
  auto old = own;
  std::erase_if(old, [&](auto& r) { return in_use.contains(r->name()); });
  const auto limit = appsv1::stateful_set(set).spec().revision_history_limit().value_or(10);
  // Validation accepts a negative limit, which keeps all revisions.
  const auto excess = limit < 0 ? 0 : std::ssize(old) - limit;
  batch out;
  for (std::int64_t i = 0; i < excess; ++i) out.push_back(remove(revisions_type, *old[static_cast<std::size_t>(i)]));
  return out;
}

json::object stateful_status(const api::object& set, const revision_choice& revisions,
                             const std::vector<api::object_ptr>& pods, api::time_point now) {
  const auto spec = appsv1::stateful_set(set).spec();
  auto min_ready_seconds = spec.min_ready_seconds();
  auto replicas = static_cast<std::int64_t>(pods.size());
  std::int64_t ready = 0, available = 0, current = 0, updated = 0;
  for (auto& pod : pods) {
    if (runs_and_is_ready(*pod)) {
      ++ready;
      available += is_available(*pod, min_ready_seconds, now);
    }
    if (pod->deleting()) continue;
    current += revision_of_pod(*pod) == revisions.current;
    updated += revision_of_pod(*pod) == revisions.update;
  }
  auto current_revision = revisions.current;
  auto wanted = spec.replicas().value_or(1);
  const bool complete = updated == wanted && ready == wanted && replicas == wanted;
  if (complete) {
    current = updated;
    current_revision = revisions.update;
  }
  json::object status(set.status(), json::storage_ptr());
  appsv1::stateful_set_status_editor(status)
      .set_observed_generation(set.generation())
      .set_replicas(replicas)
      .set_ready_replicas(ready)
      .set_current_replicas(current)
      .set_updated_replicas(updated)
      .set_current_revision(current_revision)
      .set_update_revision(revisions.update)
      .set_collision_count(revisions.collisions)
      .set_available_replicas(available);
  const bool has_recreated = condition_reason(status, "Progressing").starts_with("Recreate");
  const auto is_outdated = [&](const auto& pod) { return revision_of_pod(*pod) != revisions.update; };
  if (spec.update_strategy().type() != "Recreate") {
    if (has_recreated) remove_condition(status, "Progressing");
  } else if (current_revision != revisions.update || std::ranges::any_of(pods, is_outdated)) {
    set_condition(status, {"Progressing", "True", "RecreateInProgress", "The pods are being recreated"}, now);
  } else if (complete && has_recreated) {
    set_condition(status, {"Progressing", "True", "RecreateComplete", "All pods are recreated and ready"}, now);
  }
  return status;
}

} // namespace troupe::policies::controllers
