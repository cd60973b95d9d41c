#pragma once
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace troupe::actors::kubelet {

/// Where the volumes of claims are on a node. Pods say it, the meter looks how full they are.
class claim_places {
public:
  struct place {
    std::string volume, claim, path; ///< names in the pod and of the claim
  };
  void put(const std::string& uid, place p) {
    std::lock_guard guard(mutex_);
    auto volume = p.volume;
    all_[uid].insert_or_assign(std::move(volume), std::move(p));
  }
  void erase(const std::string& uid, const std::string& volume) {
    std::lock_guard guard(mutex_);
    auto found = all_.find(uid);
    if (found != all_.end() && found->second.erase(volume) != 0 && found->second.empty()) all_.erase(found);
  }
  using by_pod = std::map<std::string, std::map<std::string, place>>; ///< by uid and name of the volume
  [[nodiscard]] by_pod all() const {
    std::lock_guard guard(mutex_);
    return all_;
  }

private:
  mutable std::mutex mutex_;
  by_pod all_;
};

} // namespace troupe::actors::kubelet
