#pragma once
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/streams/interface.hpp"
#include <map>

namespace troupe::actors::kubelet {

/// Pods that have ended and have no sandbox any more, as after a reboot. They need no actor, but their logs remain
/// readable until they are deleted.
class finished_pods {
public:
  void add(const object_handle& pod) { by_uid_.insert_or_assign(std::string(pod->uid()), pod); }
  /// Forgets the pods that have changed; the kubelet adds those again that remain. Returns whether any may be gone.
  [[nodiscard]] bool forget_changed(const informer::update& update);
  [[nodiscard]] bool contains(const std::string& uid) const { return by_uid_.contains(uid); }
  /// Returns null if the request is for another pod.
  [[nodiscard]] object_handle find(const streams::request& request) const;

private:
  std::map<std::string, object_handle> by_uid_;
};

} // namespace troupe::actors::kubelet
