#pragma once
#include "actors/framework/watch/interface.hpp"
#include "actors/store/interface/values.hpp"
#include <deque>
#include <map>
#include <optional>
#include <string_view>

namespace troupe::actors::watch_cache {

/// The objects of one type as the store's events build them, and the latest of these events. Knows no actor.
class history {
public:
  /// The limit on earlier versions that only events keep, as stored text; in memory they take about three times as
  /// much. It spares the latest events, so that watchers of large objects need not list again and again.
  static constexpr std::size_t earlier_bytes_max = 32 << 20, events_spared = 32;

  /// A stored value that cannot be decrypted or decoded.
  struct unreadable_object {
    std::int64_t revision = 0;
    std::string cause;
  };
  using unreadable_map = std::map<api::object_key, unreadable_object>;

  /// Keeps `capacity` events, or all of the latest batch if that is longer.
  explicit history(api::group_resource type, std::size_t capacity, shards::cipher_ptr cipher = nullptr)
    : type_(std::move(type)), capacity_(capacity), cipher_(std::move(cipher)) {}

  /// Starts anew from a range read at `revision`: older events are forgotten.
  void load(const std::vector<storage::mvcc::key_value_ptr>& kvs, std::int64_t revision);
  /// Applies the store's events up to `revision`, in order. No event can describe a change to or from an unreadable
  /// value, so the history restarts after it.
  void apply(const std::vector<storage::mvcc::event>& events, std::int64_t revision);
  /// Whether an event since the last `load` was out of order or deleted an unknown object.
  [[nodiscard]] bool has_gap() const noexcept { return has_gap_; }

  /// `find`, `list` and `size` do not include these.
  [[nodiscard]] const unreadable_map& unreadable() const noexcept { return unreadable_; }
  /// Returns the first unreadable object in the scope, or null.
  [[nodiscard]] const unreadable_object* unreadable_in(const scope& where) const;
  /// The `cache_checksum` of all keys, as the store has them.
  [[nodiscard]] std::uint64_t stored_checksum() const;
  /// The `cache_checksum` of the readable objects, as an informer has them.
  [[nodiscard]] std::uint64_t served_checksum() const;

  /// Drops the events up to `revision`; the objects stay.
  void forget(std::int64_t revision);

  /// Everything up to here is in.
  [[nodiscard]] std::int64_t revision() const noexcept { return revision_; }
  /// A watch can resume after this revision or any later one.
  [[nodiscard]] std::int64_t oldest() const noexcept { return oldest_; }
  [[nodiscard]] std::size_t size() const noexcept { return objects_.size(); }
  [[nodiscard]] std::size_t events() const noexcept { return events_.size(); }
  [[nodiscard]] object_handle find(const api::object_key& key) const;
  /// At most `limit` objects in order, 0 for all, and how many more there are.
  [[nodiscard]] std::pair<std::vector<object_handle>, std::size_t> list(const scope& where,
                                                                        std::size_t limit = 0) const;
  /// Up to `limit` events after `revision` in scope. Moves `revision` to that of the last event looked at, or to
  /// the newest one if all were. Unless `bytes_max` is 0, the events also end once their objects reach that size.
  [[nodiscard]] std::vector<cached_event_ptr> after(std::int64_t& revision, const scope& where, std::size_t limit,
                                                    std::size_t bytes_max = 0) const;

private:
  struct stored {
    object_handle object;
    std::size_t bytes = 0;
  };
  struct kept_event {
    cached_event_ptr event;
    std::size_t earlier_bytes = 0;
  };

  void apply_one(const storage::mvcc::event& e);
  void keep(cached_event_ptr event, std::size_t earlier_bytes);
  void drop_oldest();
  void erase(std::map<api::object_key, stored>::iterator at);
  void restart_after(std::int64_t revision);

  api::group_resource type_;
  std::size_t capacity_;
  shards::cipher_ptr cipher_;
  api::object_pool pool_;
  std::map<api::object_key, stored> objects_;
  std::map<std::string, std::size_t, std::less<>> sizes_; ///< objects by namespace
  std::deque<kept_event> events_; ///< by revision
  std::size_t earlier_bytes_ = 0; ///< of all events
  std::int64_t revision_ = 0;
  std::int64_t oldest_ = 0;
  unreadable_map unreadable_;
  bool has_gap_ = false;
};

} // namespace troupe::actors::watch_cache
