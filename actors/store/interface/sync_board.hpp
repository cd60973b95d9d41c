#pragma once
#include "policies/api/time.hpp"
#include "policies/framework/tracing/latency.hpp"
#include <map>
#include <mutex>

namespace troupe::actors::store {

/// How long the logs of a process take to become durable, by shard: who writes a log counts here, people and metrics
/// read. Thread safe; a sync costs a thousand times as much as the lock.
class sync_board {
public:
  using counts = policies::inspection::sync_counts;

  void add(std::uint32_t shard, const policies::inspection::sync_sample& s) {
    std::lock_guard guard(mutex_);
    all_[shard].add(s);
  }
  [[nodiscard]] std::vector<std::pair<std::uint32_t, counts>> all() const {
    std::lock_guard guard(mutex_);
    return {all_.begin(), all_.end()};
  }

  void scrubbed(std::uint32_t shard, api::time_point at) {
    const std::lock_guard guard(mutex_);
    scrubs_[shard] = at;
  }
  /// Returns when the last clean scrub of each shard ended.
  [[nodiscard]] std::map<std::uint32_t, api::time_point> scrubs() const {
    const std::lock_guard guard(mutex_);
    return scrubs_;
  }

private:
  mutable std::mutex mutex_;
  std::map<std::uint32_t, counts> all_;
  std::map<std::uint32_t, api::time_point> scrubs_;
};

} // namespace troupe::actors::store
