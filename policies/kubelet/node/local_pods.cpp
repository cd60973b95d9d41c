#include "policies/kubelet/node/local_pods.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"

namespace troupe::policies::node {

void local_pods::entry::serve(const api::json::object& status, std::vector<event>& events) {
  auto next = source;
  if (!api::semantically_equal(source->status(), status)) {
    auto body = source->body();
    corev1::pod_editor(body).status().document() = status;
    next = api::object::make(std::move(body));
  }
  if (!served)
    events.push_back({event_type::added, next});
  else if (served != next && !text::equal_json(served->body(), next->body()))
    events.push_back({event_type::modified, next});
  served = std::move(next);
}

std::vector<local_pods::event> local_pods::replace(const std::vector<api::object_ptr>& pods) {
  std::map<std::string_view, api::object_ptr> present;
  for (const auto& pod : pods)
    present[pod->uid()] = pod;
  std::vector<event> events;
  for (const auto& [uid, known] : by_uid_)
    if (!present.contains(uid)) events.push_back({event_type::deleted, known.served});
  std::erase_if(by_uid_, [&](const auto& each) { return !present.contains(each.first); });
  for (const auto& [uid, pod] : present) {
    auto& known = by_uid_[std::string(uid)];
    if (known.source == pod) continue;
    known.source = pod;
    known.serve((known.is_observed ? known.served : pod)->status(), events);
  }
  return events;
}

std::vector<local_pods::event> local_pods::observe(const api::object_ptr& pod, const api::json::object& status) {
  auto& known = by_uid_[std::string(pod->uid())];
  // A static pod changes without a new list.
  if (!known.source || (is_static(*pod) && pod->revision() > known.source->revision())) known.source = pod;
  known.is_observed = true;
  std::vector<event> events;
  known.serve(status, events);
  return events;
}

api::object_ptr local_pods::find(std::string_view uid) const {
  const auto found = by_uid_.find(uid);
  return found == by_uid_.end() ? nullptr : found->second.served;
}

std::vector<api::object_ptr> local_pods::list() const {
  std::vector<api::object_ptr> pods;
  pods.reserve(by_uid_.size());
  for (const auto& each : by_uid_)
    pods.push_back(each.second.served);
  return pods;
}

} // namespace troupe::policies::node
