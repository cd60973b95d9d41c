#include "policies/controller_manager/replica_set/replica_set.hpp"
#include "policies/api/editors/apps_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <iterator>

namespace troupe::policies::controllers {

namespace {

using mutations::bug;

struct flavor {
  std::string_view api_version;
  std::string_view kind;
  api::group_resource type;
};

const flavor replica_set_flavor{"apps/v1", "ReplicaSet", {"apps", "replicasets"}};
const flavor controller_flavor{"v1", "ReplicationController", {"", "replicationcontrollers"}};

/// One turn of work on one ReplicaSet or ReplicationController.
class turn {
public:
  turn(const flavor& f, const api::object_table& owners, const api::object_table& pods, replica_tally* tally,
       api::object_ptr owner, api::time_point now)
      : flavor_(f), owners_(owners), pods_(pods), tally_(tally), owner_(std::move(owner)), spec_(owner_->spec()),
        now_(now), wanted_(spec_.replicas().value_or(1)), min_ready_seconds_(spec_.min_ready_seconds()) {}

  plan run(const api::label_selector& selector) {
    totals_ = tally_ ? tally_->find(*owner_) : nullptr;
    if (!totals_ || (totals_->active > wanted_ && !owner_->deleting())) read_pods(selector);
    if (!owner_->deleting()) manage();
    if (const auto delay = totals_->next_available(now_)) out_.look_again_after(*delay);
    write_status();
    return std::move(out_);
  }

private:
  void read_pods(const api::label_selector& selector) {
    auto claimed = claim({*owner_, flavor_.api_version, flavor_.kind}, pods_type, selector, candidates());
    active_ = std::move(claimed.owned);
    const auto template_labels = api::label_selector::from_labels(spec_.template_().metadata().labels());
    recount_.terminating = terminating();
    for (const auto& pod : active_) recount_.add(*pod, template_labels, min_ready_seconds_, 1);
    totals_ = &recount_;
    if (tally_ && claimed.changes.empty()) tally_->remember(*owner_, selector, template_labels, recount_);
    out_.then(std::move(claimed.changes));
  }

  /// The active pods that the owner controls or might adopt.
  std::vector<api::object_ptr> candidates() const {
    auto out = owned_and_orphans(pods_, *owner_);
    if (active(bug::foreign_adoption)) out = pods_.in_namespace(owner_->ns());
    std::erase_if(out, [](auto& pod) { return !api::is_active(*pod); });
    return out;
  }

  void manage() {
    const auto have = totals_->active;
    if (have < wanted_) create_pods(static_cast<std::size_t>(wanted_ - have));
    else if (have > wanted_) delete_pods(static_cast<std::size_t>(have - wanted_));
  }

  void create_pods(std::size_t count) {
    count = std::min(count, copies_per_plan(owner_->spec(), burst_replicas_max));
    auto body = pod_from_template(spec_.template_(), *owner_, flavor_.api_version, flavor_.kind);
    std::vector<step> steps(count, pod_creation(owner_, std::move(body)));
    for (auto& b : slow_start(std::move(steps))) out_.then(std::move(b));
    out_.reason = fmt::format("creates {} pods of {}", count, wanted_);
    fails_with("FailedCreate");
  }

  void delete_pods(std::size_t count) {
    count = std::min(count, deletions_per_plan(active_.size()));
    if (count < active_.size()) sort_for_deletion(active_, related_per_node(), now_);
    batch steps;
    for (std::size_t i = 0; i < count; ++i) steps.push_back(pod_deletion(owner_, *active_[i]));
    out_.then(std::move(steps));
    out_.reason = fmt::format("deletes {} pods, {} desired", count, wanted_);
    fails_with("FailedDelete");
  }

  /// Pods of the replica sets of the same deployment count as related, so that a rollout thins out crowded nodes.
  std::map<std::string, int> related_per_node() const {
    auto related = pods_.controlled_by(owner_->ns(), owner_->uid());
    if (const auto parent = controller_of(*owner_))
      for (auto& sibling : owners_.controlled_by(owner_->ns(), parent.uid()))
        if (sibling->uid() != owner_->uid())
          std::ranges::move(pods_.controlled_by(owner_->ns(), sibling->uid()), std::back_inserter(related));
    std::map<std::string, int> out;
    for (auto& pod : related)
      if (api::is_active(*pod)) ++out[std::string(corev1::pod(*pod).spec().node_name())];
    return out;
  }

  json::object counted() const {
    json::object status(owner_->status(), json::storage_ptr());
    const appsv1::replica_set_status_editor editor(status);
    editor.set_replicas(totals_->active)
        .set_fully_labeled_replicas(totals_->fully_labeled)
        .set_ready_replicas(totals_->ready)
        .set_available_replicas(totals_->available(now_));
    if (&flavor_ == &replica_set_flavor) editor.set_terminating_replicas(totals_->terminating);
    editor.set_observed_generation(owner_->generation());
    return status;
  }

  /// Own pods that were told to end and have not yet.
  std::int64_t terminating() const {
    return std::ranges::count_if(pods_.controlled_by(owner_->ns(), owner_->uid()),
                                 [](auto& pod) { return pod->deleting() && !api::is_terminal(*pod); });
  }

  void write_status() {
    auto status = counted();
    remove_condition(status, "ReplicaFailure");
    if (!same_status(status, owner_->status())) out_.then(update_status(flavor_.type, *owner_, std::move(status)));
  }

  /// After a failure the status says so; a failure that it already tells is not written again.
  void fails_with(std::string reason) {
    out_.after_failure = [owner = owner_, type = flavor_.type, now = now_, status = counted(),
                          reason = std::move(reason)](const error& cause) mutable {
      if (!condition(status, "ReplicaFailure"))
        set_condition(status, {"ReplicaFailure", "True", reason, cause.message()}, now);
      return same_status(status, owner->status()) ? batch{} : batch{update_status(type, *owner, status)};
    };
  }

  const flavor& flavor_;
  const api::object_table& owners_;
  const api::object_table& pods_;
  replica_tally* tally_;
  api::object_ptr owner_;
  appsv1::replica_set_spec spec_; ///< A ReplicationController's spec differs only in its selector.
  api::time_point now_;
  std::int64_t wanted_;
  std::int64_t min_ready_seconds_;
  std::vector<api::object_ptr> active_;
  replica_totals recount_;
  const replica_totals* totals_ = nullptr; ///< Points to `recount_` or into the tally.
  plan out_;
};

} // namespace

plan plan_replica_set(const replica_set_view& view, const api::object_key& key, api::time_point now) {
  auto owner = view.owners.find(key);
  if (!owner) return {};
  auto selector = api::label_selector::from(appsv1::replica_set(*owner).spec().selector());
  if (!selector) return {};
  return turn(replica_set_flavor, view.owners, view.pods, view.tally, owner, now).run(*selector);
}

plan plan_replication_controller(const replica_set_view& view, const api::object_key& key,
                                 api::time_point now) {
  auto owner = view.owners.find(key);
  if (!owner) return {};
  const auto labels = corev1::replication_controller(*owner).spec().selector();
  auto selector = labels ? api::label_selector::from_labels(labels) : api::label_selector::nothing();
  return turn(controller_flavor, view.owners, view.pods, view.tally, owner, now).run(selector);
}

} // namespace troupe::policies::controllers
