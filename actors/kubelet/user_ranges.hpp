#pragma once
#include "policies/runtime/interface/config.hpp"
#include <cstdint>
#include <map>
#include <string>

namespace troupe::actors::kubelet {

/// Which users of the node are those of pods with user namespaces (hostUsers: false): each has 65,536 for itself.
class user_ranges {
public:
  /// The first of the pod's; the same as long as it keeps them.
  std::int64_t take(const std::string& uid) {
    if (auto found = by_pod_.find(uid); found != by_pod_.end()) return found->second;
    // The first range is the node's own. The search starts at a range that depends on the pod, so that a new pod is
    // unlikely to get the IDs of one that has just ended or that runs on another node.
    constexpr std::size_t starting_ranges = 1024;
    auto first =
        policies::oci::users_of_pod * static_cast<std::int64_t>(1 + std::hash<std::string>()(uid) % starting_ranges);
    while (pods_.contains(first))
      first += policies::oci::users_of_pod;
    pods_[first] = uid;
    return by_pod_[uid] = first;
  }
  /// What an earlier process has given to a pod that runs.
  void keep(const std::string& uid, std::int64_t first) {
    if (first == 0) return;
    pods_[first] = uid;
    by_pod_[uid] = first;
  }
  void give_back(const std::string& uid) {
    auto found = by_pod_.find(uid);
    if (found == by_pod_.end()) return;
    pods_.erase(found->second);
    by_pod_.erase(found);
  }

private:
  std::map<std::int64_t, std::string> pods_; ///< by their first user
  std::map<std::string, std::int64_t> by_pod_;
};

} // namespace troupe::actors::kubelet
