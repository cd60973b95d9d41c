#pragma once
#include <chrono>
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

/// The pods that a backup has frozen, and that therefore cannot respond to probes. All threads may use it.
class probe_pauses {
public:
  using instant = std::chrono::steady_clock::time_point;

  /// Replaces the pod's previous pause.
  void pause(const std::string& uid, instant now, std::chrono::milliseconds length) {
    const std::lock_guard guard(mutex_);
    std::erase_if(ends_, [&](const auto& each) { return each.second + std::chrono::hours(1) < now; });
    ends_[uid] = now + length;
  }
  /// Whether the pod was paused at any time since `start`.
  [[nodiscard]] bool paused_since(std::string_view uid, instant start) const {
    const std::lock_guard guard(mutex_);
    const auto found = ends_.find(uid);
    return found != ends_.end() && start < found->second;
  }

private:
  mutable std::mutex mutex_;
  std::map<std::string, instant, std::less<>> ends_;
};

} // namespace troupe::actors::kubelet
