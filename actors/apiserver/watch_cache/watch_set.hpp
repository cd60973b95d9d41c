#pragma once
#include "actors/apiserver/watch_cache/complete_sender.hpp"
#include "actors/apiserver/watch_cache/history.hpp"
#include <functional>
#include <vector>

namespace troupe::actors::watch_cache {

/// The watches of one cache. Sends each the events of the history, as far as its credit allows.
class watch_set {
public:
  watch_set(const history& data, std::function<body_client()> bodies) : data_(data), bodies_(std::move(bodies)) {}

  void add(const watch_query& query, const caf::actor& subscriber);
  void grant(std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches);
  void cancel(std::uint64_t id, const caf::actor& subscriber);
  void remove_subscriber(const caf::actor_addr& subscriber);

  void send_to_all();
  void send_bookmark(std::uint64_t id, const caf::actor& subscriber);
  /// Lets the informers compare their objects with the cache.
  void send_checksums();
  void expire_all();
  /// Ends the watches of API clients, but not those of informers.
  void close_clients();

  [[nodiscard]] bool contains(std::uint64_t id, const caf::actor& subscriber) {
    return find(id, subscriber) != nullptr;
  }
  [[nodiscard]] bool empty() const { return all_.empty(); }
  /// The revision up to which every watch has been sent its events.
  [[nodiscard]] std::int64_t sent_to_all() const;
  [[nodiscard]] bool has_clients() const;
  [[nodiscard]] api::json::value describe() const;

private:
  struct subscription {
    caf::actor subscriber;
    std::uint64_t id;
    scope where;
    std::int64_t sent; ///< revision up to which the subscriber has been served
    std::uint32_t credit;
    bool for_client = false;
    bool accepts_partial = false;
    complete_sender sender{};
    bool ended = false; ///< It has received its last batch, and `remove_ended` follows.
  };

  subscription* find(std::uint64_t id, const caf::actor& subscriber);
  /// Ends the watch if it has fallen behind the history.
  void send_events(subscription& s);
  void send(subscription& s, event_batch batch);
  void end_watch(subscription& s, event_batch::end reason);
  void remove_ended();

  const history& data_;
  std::function<body_client()> bodies_;
  std::vector<subscription> all_;
};

} // namespace troupe::actors::watch_cache
