#pragma once
#include "policies/framework/queueing/clock.hpp"
#include <map>

namespace troupe::policies::queueing {

/// Returns `base` after that many doublings, but at most `limit`.
template <class Duration>
[[nodiscard]] constexpr Duration backoff_delay(Duration base, std::type_identity_t<Duration> limit,
                                               std::int64_t doublings) {
  for (; doublings > 0 && base > Duration{} && base < limit; --doublings) base *= 2;
  return base < limit ? base : limit;
}

/// The delays between the attempts of one operation: `base`, then twice as much each time, up to `limit`.
class backoff {
public:
  constexpr backoff(duration base, duration limit) : base_(base), limit_(limit) {}

  /// Counts a failure, and returns the delay before the next attempt.
  [[nodiscard]] constexpr duration next() { return backoff_delay(base_, limit_, failures_++); }
  constexpr void reset() { failures_ = 0; }
  [[nodiscard]] constexpr std::int64_t failures() const { return failures_; }

private:
  duration base_, limit_;
  std::int64_t failures_ = 0;
};

/// Exponential delay per key: `base` after the first failure, twice as much after each further one, at most `most`.
/// The defaults are those of client-go's controller rate limiter: 5 ms to 1000 s.
template <class Key> class keyed_backoff {
public:
  explicit keyed_backoff(duration base = std::chrono::milliseconds(5), duration most = std::chrono::seconds(1000))
    : base_(base), most_(most) {}

  /// Counts one failure of the key and gives the delay before the next attempt.
  [[nodiscard]] duration next(const Key& key) { return backoff_delay(base_, most_, failures_[key]++); }

  /// Success: the next failure counts as the first.
  void forget(const Key& key) { failures_.erase(key); }
  [[nodiscard]] int failures(const Key& key) const {
    auto found = failures_.find(key);
    return found == failures_.end() ? 0 : found->second;
  }
  /// Number of keys with a failure on record.
  [[nodiscard]] std::size_t size() const noexcept { return failures_.size(); }

private:
  duration base_;
  duration most_;
  std::map<Key, int> failures_;
};

} // namespace troupe::policies::queueing
