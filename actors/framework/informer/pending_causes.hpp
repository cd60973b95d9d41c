#pragma once
#include "actors/framework/base/tracing.hpp"
#include "policies/framework/queueing/clock.hpp"
#include <map>
#include <optional>
#include <string>

// These classes keep the causes of changes until the work for them starts. They stay empty while nothing is traced.
namespace troupe::tracing {

inline constexpr std::size_t pending_causes_max = 4096;

/// Work has one cause: the latest, except that a sampled trace does not replace a requested one. A trace that loses
/// gets a last span that says so. Returns whether `next` has replaced `kept`.
bool merge_cause(context& kept, const context& next);
/// Shows in the trace that it is incomplete.
void drop_cause(const context& cause);

/// The causes of the keys in a work queue.
template <class Key> class pending_causes {
public:
  using instant = policies::queueing::instant;

  void add(const Key& key, const context& cause) {
    if (!cause) return;
    const auto found = entries_.find(key);
    if (found == entries_.end()) return insert(key, {.cause = cause});
    if (found->second.due || merge_cause(found->second.cause, cause)) found->second = {.cause = cause};
  }
  /// The next pass of the key continues the running trace after a backoff.
  void retry(const Key& key) {
    if (is_active()) insert(key, {.cause = current(), .wait = category::timer});
  }
  /// The pass at the end of a short delay continues the running trace. Other passes have other causes.
  void add_after(const Key& key, instant now, policies::queueing::duration delay) {
    if (is_active() && delay <= delay_max) insert(key, {current(), category::timer, now + delay});
  }
  void erase(const Key& key) { entries_.erase(key); }
  [[nodiscard]] context find(const Key& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? context() : found->second.cause;
  }

  /// Opens the span of the key's pass. Without a cause, the pass is untraced, whichever message has started it.
  [[nodiscard]] scope take(const Key& key, instant now, const char* name) {
    entry taken{};
    if (const auto found = entries_.find(key); found != entries_.end()) {
      const auto late = now - found->second.due.value_or(now);
      if (std::chrono::abs(late) <= due_tolerance) taken = found->second;
      if (late >= -due_tolerance) entries_.erase(found);
    }
    return scope(taken.cause, name, taken.wait);
  }

private:
  /// Longer delays are deadlines and periodic checks.
  static constexpr std::chrono::seconds delay_max{60};
  /// The queue may have an earlier pass's time for the same event, and a busy actor starts late.
  static constexpr std::chrono::seconds due_tolerance{2};

  struct entry {
    context cause{};
    category wait = category::queue;
    std::optional<instant> due{};
  };

  void insert(const Key& key, const entry& added) {
    // The queue may have canceled the delays.
    if (entries_.size() >= pending_causes_max)
      std::erase_if(entries_, [](const auto& each) {
        if (each.second.due) drop_cause(each.second.cause);
        return each.second.due.has_value();
      });
    if (entries_.size() >= pending_causes_max) return drop_cause(added.cause);
    entries_.try_emplace(key, added);
  }

  std::map<Key, entry> entries_;
};

/// The causes of the changes that one sync applies together. Each of their traces gets the sync's milestone.
class batch_causes {
public:
  /// Adds the running span. `subject` is the detail of its milestone.
  void add(const std::string& subject);
  /// Starts a sync, which also covers the causes of an unfinished one. Its work runs in one of their traces.
  [[nodiscard]] scope begin(const char* name);
  /// `work` is what the other traces have waited for.
  void finish(const char* milestone_name, category work);
  /// Ends a sync that had nothing to do.
  void discard() { running_.clear(); }

private:
  std::map<std::pair<trace_id, std::string>, context> waiting_, running_;
};

} // namespace troupe::tracing
