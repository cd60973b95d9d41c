#include "policies/controller_manager/replica_set/replica_tally.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"

namespace troupe::policies::controllers {

namespace {

bool is_adoptable(const api::object* pod) { return pod && !pod->controller_owner() && api::is_active(*pod); }

} // namespace

void replica_totals::add(const api::object& pod, const api::label_selector& template_labels,
                         std::int64_t min_ready_seconds, std::int64_t sign) {
  active += sign;
  if (template_labels.matches(pod.labels())) fully_labeled += sign;
  if (!api::is_pod_ready(pod)) return;
  ready += sign;
  if (min_ready_seconds == 0) return;
  const auto since = ready_since(pod);
  const auto time = since ? *since + std::chrono::seconds(min_ready_seconds) : api::time_point::max();
  available_at[time] += sign;
  if (available_at[time] == 0) available_at.erase(time);
}

std::int64_t replica_totals::available(api::time_point now) const {
  auto out = ready;
  for (auto later = available_at.upper_bound(now); later != available_at.end(); ++later)
    out -= later->second;
  return out;
}

std::optional<api::duration> replica_totals::next_available(api::time_point now) const {
  const auto next = available_at.upper_bound(now);
  if (next == available_at.end() || next->first == api::time_point::max()) return std::nullopt;
  return next->first - now;
}

void replica_tally::forget(const api::object& owner) { owners_.erase(uid_key(owner)); }

void replica_tally::remember(const api::object& owner, api::label_selector selector,
                             api::label_selector template_labels, const replica_totals& totals) {
  owners_.insert_or_assign(uid_key(owner),
                           entry{owner.generation(), appsv1::replica_set(owner).spec().min_ready_seconds(),
                                 std::move(selector), std::move(template_labels), totals});
}

void replica_tally::pod_changed(const api::object* before, const api::object* after) {
  if (before) count(*before, -1);
  if (after) count(*after, 1);
  if (is_adoptable(after) && !(is_adoptable(before) && text::equal_json(before->labels(), after->labels())))
    forget_adopters_of(*after);
}

const replica_totals* replica_tally::find(const api::object& owner) const {
  const auto found = owners_.find(uid_key(owner));
  if (found == owners_.end() || found->second.generation != owner.generation()) return nullptr;
  return &found->second.totals;
}

void replica_tally::count(const api::object& pod, std::int64_t sign) {
  const auto found = owners_.find(controller_uid_key(pod));
  if (found == owners_.end() || api::is_terminal(pod)) return;
  auto& known = found->second;
  if (pod.deleting()) {
    known.totals.terminating += sign;
  } else if (known.selector.matches(pod.labels())) {
    known.totals.add(pod, known.template_labels, known.min_ready_seconds, sign);
  } else {
    owners_.erase(found);
  }
}

void replica_tally::forget_adopters_of(const api::object& orphan) {
  auto at = owners_.lower_bound({std::string(orphan.ns()), {}});
  while (at != owners_.end() && at->first.ns == orphan.ns())
    at = at->second.selector.matches(orphan.labels()) ? owners_.erase(at) : std::next(at);
}

} // namespace troupe::policies::controllers
