#pragma once
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <tuple>

namespace troupe::actors::kubelet {

/// How often the probes of a node's containers ended how. Pods count, the page of the kubelet shows.
class probe_counts {
public:
  struct probe {
    std::string ns, pod, uid, container;
    std::string type;   ///< "Liveness", "Readiness", "Startup"
    std::string result; ///< "successful", "failed", "unknown"
    friend auto operator<=>(const probe&, const probe&) = default;
  };
  void count(const probe& p) {
    std::lock_guard guard(mutex_);
    ++all_[p];
  }
  void forget(const std::string& uid) {
    std::lock_guard guard(mutex_);
    std::erase_if(all_, [&](auto& each) { return each.first.uid == uid; });
  }
  [[nodiscard]] std::map<probe, std::uint64_t> all() const {
    std::lock_guard guard(mutex_);
    return all_;
  }

private:
  mutable std::mutex mutex_;
  std::map<probe, std::uint64_t> all_;
};

} // namespace troupe::actors::kubelet
