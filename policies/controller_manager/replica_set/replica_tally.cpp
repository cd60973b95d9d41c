#include "policies/controller_manager/replica_set/replica_tally.hpp"
#include "policies/api/pod.hpp"
#include "policies/controller_manager/common/metadata.hpp"

namespace troupe::policies::controllers {

namespace {

bool is_adoptable(const api::object* pod) { return pod && !pod->controller_owner() && api::is_active(*pod); }

} // namespace

void replica_tally::remember(const api::object& owner, api::label_selector selector,
                             api::label_selector template_labels, const replica_totals& totals) {
  owners_.insert_or_assign(key_of(owner),
                           entry{owner.generation(), std::move(selector), std::move(template_labels), totals});
}

void replica_tally::pod_changed(const api::object* before, const api::object* after) {
  if (before) count(*before, -1);
  if (after) count(*after, 1);
  if (is_adoptable(after) && !(is_adoptable(before) && before->labels() == after->labels())) forget_adopters_of(*after);
}

std::optional<replica_totals> replica_tally::find(const api::object& owner) const {
  const auto found = owners_.find(key_of(owner));
  if (found == owners_.end() || found->second.generation != owner.generation()) return std::nullopt;
  return found->second.totals;
}

void replica_tally::count(const api::object& pod, std::int64_t sign) {
  const auto owner = controller_of(pod);
  if (!owner || api::is_terminal(pod)) return;
  const auto found = owners_.find({std::string(pod.ns()), std::string(owner.uid())});
  if (found == owners_.end()) return;
  auto& known = found->second;
  if (pod.deleting()) {
    known.totals.terminating += sign;
  } else if (known.selector.matches(pod.labels())) {
    known.totals.active += sign;
    if (known.template_labels.matches(pod.labels())) known.totals.fully_labeled += sign;
    if (api::is_pod_ready(pod)) known.totals.ready += sign;
    known.totals.available = known.totals.ready;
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
