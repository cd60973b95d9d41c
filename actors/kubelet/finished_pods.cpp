#include "actors/kubelet/finished_pods.hpp"

namespace troupe::actors::kubelet {

bool finished_pods::forget_changed(const informer::update& update) {
  const auto before = by_uid_.size();
  if (update.replace) by_uid_.clear();
  for (const auto& change : update.changes)
    if (change.before) by_uid_.erase(std::string(change.before->uid()));
  return by_uid_.size() != before;
}

object_handle finished_pods::find(const streams::request& request) const {
  for (const auto& [uid, pod] : by_uid_)
    if (pod->ns() == request.ns && pod->name() == request.pod && (request.uid.empty() || request.uid == uid))
      return pod;
  return {};
}

} // namespace troupe::actors::kubelet
