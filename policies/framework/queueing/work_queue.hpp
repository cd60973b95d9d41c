#pragma once
#include "policies/framework/queueing/backoff.hpp"
#include "policies/framework/queueing/clock.hpp"
#include "policies/framework/queueing/token_bucket.hpp"
#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace troupe::policies::queueing {

/// The deduplicating queue of controllers, with the contract of client-go's workqueue: keys come out in the order of
/// their first adding, a key that is added many times before it is taken comes out once, no key is in work twice at the
/// same time, and a key that is added while in work comes out again after it is done.
///
/// Invariants: `waiting_` holds exactly the keys that are dirty and not in work; each key of it once.
template <class Key> class work_queue {
public:
  /// Marks the key as needing work. True if it was not marked already.
  bool add(const Key& key) {
    if (!dirty_.insert(key).second) return false;
    if (!in_work_.contains(key)) waiting_.push_back(key);
    return true;
  }

  /// The next key, now in work until `done`; empty if none waits.
  [[nodiscard]] std::optional<Key> take() {
    if (waiting_.empty()) return std::nullopt;
    Key key = std::move(waiting_.front());
    waiting_.pop_front();
    dirty_.erase(key);
    in_work_.insert(key);
    return key;
  }

  /// Ends the work on a key; it waits again if it was added meanwhile. A key that is not in work is ignored.
  void done(const Key& key) {
    if (in_work_.erase(key) != 0 && dirty_.contains(key)) waiting_.push_back(key);
  }

  /// Number of keys that `take` would hand out.
  [[nodiscard]] std::size_t size() const noexcept { return waiting_.size(); }
  [[nodiscard]] std::size_t in_work() const noexcept { return in_work_.size(); }
  [[nodiscard]] bool idle() const noexcept { return waiting_.empty() && in_work_.empty(); }

private:
  std::deque<Key> waiting_;
  std::set<Key> dirty_;
  std::set<Key> in_work_;
};

/// Keys that become due later. One entry a key: of two times the earlier one counts.
template <class Key> class delaying_queue {
public:
  void add(const Key& key, instant when) {
    auto [at, added] = due_.try_emplace(key, when);
    if (!added) {
      if (at->second <= when) return;
      order_.erase({at->second, key});
      at->second = when;
    }
    order_.insert({when, key});
  }

  /// Removes and gives the keys that are due, earliest first.
  [[nodiscard]] std::vector<Key> take_due(instant now) {
    std::vector<Key> out;
    while (!order_.empty() && order_.begin()->first <= now) {
      auto entry = order_.extract(order_.begin());
      due_.erase(entry.value().second);
      out.push_back(std::move(entry.value().second));
    }
    return out;
  }

  void erase(const Key& key) {
    if (auto found = due_.find(key); found != due_.end()) {
      order_.erase({found->second, key});
      due_.erase(found);
    }
  }

  /// When the next key becomes due; empty if there is none.
  [[nodiscard]] std::optional<instant> next() const {
    return order_.empty() ? std::nullopt : std::optional(order_.begin()->first);
  }
  [[nodiscard]] std::size_t size() const noexcept { return due_.size(); }
  /// Time and key, earliest first.
  [[nodiscard]] const std::set<std::pair<instant, Key>>& all() const noexcept { return order_; }

private:
  std::map<Key, instant> due_;
  std::set<std::pair<instant, Key>> order_;
};

/// Bounds of retries; the defaults are those of client-go's controllers.
struct retry_config {
  duration delay_min = std::chrono::milliseconds(5);
  duration delay_max = std::chrono::seconds(1000);
  double retries_per_second = 10; ///< over all keys
  double retries_burst = 100;
};

/// What a controller loop works off: the deduplicating queue with delayed and rate-limited adding. Success calls
/// `forget` and `done`, failure calls `retry` and `done`, "look again later" calls `add_after` and `done`.
template <class Key> class retry_queue {
public:
  explicit retry_queue(retry_config config = {})
    : backoff_(config.delay_min, config.delay_max), bucket_(config.retries_per_second, config.retries_burst) {}

  void add(const Key& key) { ready_.add(key); }
  void add_after(const Key& key, instant now, duration delay) {
    if (delay <= duration::zero()) ready_.add(key);
    else later_.add(key, now + delay);
  }
  /// Adds a key whose work failed after its back-off; gives the delay.
  duration retry(const Key& key, instant now) {
    auto delay = std::max(backoff_.next(key), bucket_.reserve(now));
    add_after(key, now, delay);
    return delay;
  }
  void cancel_delay(const Key& key) { later_.erase(key); }
  void forget(const Key& key) { backoff_.forget(key); }

  /// Moves the keys that are due and hands out the next one.
  [[nodiscard]] std::optional<Key> take(instant now) {
    for (auto& key : later_.take_due(now)) ready_.add(key);
    return ready_.take();
  }
  void done(const Key& key) { ready_.done(key); }

  /// When `take` is worth a call although nothing is added; empty if never.
  [[nodiscard]] std::optional<instant> next_due() const { return later_.next(); }
  [[nodiscard]] int failures(const Key& key) const { return backoff_.failures(key); }
  [[nodiscard]] std::size_t ready() const noexcept { return ready_.size(); }
  [[nodiscard]] std::size_t in_work() const noexcept { return ready_.in_work(); }
  [[nodiscard]] std::size_t delayed() const noexcept { return later_.size(); }
  /// Delayed keys with the time at which they are due, earliest first.
  [[nodiscard]] const std::set<std::pair<instant, Key>>& later() const noexcept { return later_.all(); }

private:
  work_queue<Key> ready_;
  delaying_queue<Key> later_;
  keyed_backoff<Key> backoff_;
  token_bucket bucket_;
};

} // namespace troupe::policies::queueing
