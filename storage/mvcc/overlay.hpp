#pragma once
#include "storage/mvcc/state.hpp"
#include <algorithm>
#include <deque>

namespace troupe::storage::mvcc {

/// Newer versions of existing keys that are only in memory. Readers see them on top of a `state`. The history has
/// only the last version of each key. Reads of a past revision also see the most recent versions in between.
class overlay {
public:
  /// The newest revision that readers can see.
  [[nodiscard]] revision current(const state& base) const { return std::max(base.current(), newest_); }
  /// The revision of the last `put` since the last `close`, or 0.
  [[nodiscard]] revision newest() const { return newest_; }

  /// Gives the key of `previous`, which must be its newest version, a new value at the next revision.
  event put(const state& base, const key_value_ptr& previous, bytes value);
  /// Drops the key's version because the state now has that or a newer one. Returns true if it is the same.
  bool stored(const key_value& version);
  /// Returns to the state's revision. Recent versions stay readable if the state has stored every key.
  void close();
  /// In the order of their revisions.
  [[nodiscard]] std::vector<event> events() const;

  // These behave like the methods of `state`.
  [[nodiscard]] result<bool> range_step(state& base, const range_request& request, range_progress& progress) const;
  [[nodiscard]] result<history_page> history(state& base, const key_range& keys, revision from, bool prev_kv,
                                             const history_limits& limits) const;

private:
  void show_recent(const range_request& request, std::vector<key_value_ptr>& found) const;

  std::map<std::string, event, std::less<>> by_key_;
  revision newest_ = 0;
  std::deque<key_value_ptr> recent_; ///< In the order of their revisions
  std::size_t recent_bytes_ = 0;
};

} // namespace troupe::storage::mvcc
