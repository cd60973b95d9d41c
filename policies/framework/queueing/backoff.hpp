#pragma once
#include "policies/framework/queueing/clock.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::queueing {

/// Returns `base` after that many doublings, but at most `limit`.
template <class Duration>
[[nodiscard]] constexpr Duration backoff_delay(Duration base, std::type_identity_t<Duration> limit,
                                               std::int64_t doublings) {
  for (; doublings > 0 && base > Duration{} && base < limit; --doublings)
    base *= 2;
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

/// Slows down a write that succeeds, but has to be repeated again and again. A retry backoff misses such a loop,
/// because each success resets it.
class loop_backoff {
public:
  static constexpr int free_repeats = 10;
  static constexpr duration delay_min = std::chrono::milliseconds(250), delay_max = std::chrono::minutes(2);
  /// The loop has ended if the write is not needed for this long after it became due.
  static constexpr duration quiet_period = std::chrono::seconds(30);

  void repeat(instant now) {
    if (now >= expiry()) *this = {};
    if (repeats_ < free_repeats) ++repeats_;
    if (repeats_ == free_repeats) delay_ = std::clamp(2 * delay_, delay_min, delay_max);
    due_ = now + delay_;
  }

  /// The earliest time for the next repeat.
  [[nodiscard]] instant due() const noexcept { return due_; }
  [[nodiscard]] instant expiry() const noexcept { return due_ + quiet_period; }
  [[nodiscard]] bool is_looping(instant now) const noexcept { return repeats_ == free_repeats && now < expiry(); }

private:
  int repeats_ = 0;
  duration delay_{};
  instant due_ = instant::min();
};

} // namespace troupe::policies::queueing
