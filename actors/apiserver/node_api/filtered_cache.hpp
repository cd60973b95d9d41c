#pragma once
#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/apiserver/node_api/references.hpp"
#include "actors/apiserver/watch_cache/complete_sender.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/informer/interface.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/api/object_table.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <deque>
#include <functional>
#include <vector>

namespace troupe::actors::node_api {

/// Which objects of a type a node sees.
enum class sight : std::uint8_t { everything, own_pods, by_reference };

struct filtered_cache_config {
  api::group_resource type;
  sight sees = sight::everything;
  std::string node;
  node_api_config limits;
};

/// A watch cache of what one node sees of one type. Behind a proxy (proxies.hpp), which alone the node can reach.
/// Reads and lists can return partial objects, which the proxy completes.
using filtered_cache_actor = watch_cache::watch_cache_actor::extend<
    /// From the informer of the type, or from the references.
    caf::reacts_to<changed_atom, shared<informer::update>>>;

/// Numbers of its events rise strictly and are those of the store, but for one case: what comes into sight, or follows
/// it out of order, gets the next number. They date the events of this filtered cache only; lists and reads wait for
/// the store's own revisions.
struct filtered_cache_state {
  static inline const char* name = "filtered_cache";
  using self_pointer = stateful<filtered_cache_state, filtered_cache_actor::base>*;
  explicit filtered_cache_state(self_pointer s) : self(s) {}

  void source_changed();
  void changed(const informer::update& u);
  caf::result<object_handle> read(const api::object_key& key, std::int64_t at_least);
  caf::result<shared<watch_cache::list_result>> list(const watch_cache::list_query& query);
  caf::result<std::int64_t> watch(const watch_cache::watch_query& query, const caf::actor& subscriber);
  void cancel(std::uint64_t id, const caf::actor_addr& subscriber);
  void credit(std::uint64_t id, const caf::actor_addr& subscriber, std::uint32_t batches);
  void down(const caf::actor_addr& who);

  struct subscription {
    caf::actor subscriber;
    std::uint64_t id;
    watch_cache::scope where;
    std::int64_t sent; ///< number of the last event that the subscriber has, or that was out of its scope
    std::uint32_t credit;
    watch_cache::complete_sender sender{};
  };
  using on_failure = std::function<void(caf::error)>;

  [[nodiscard]] bool available() const { return synced && has_source() && cache_is_there; }
  [[nodiscard]] caf::error unavailable() const;
  [[nodiscard]] bool has_source() const { return informer_source || reference_source; }
  void record(const informer::change& c);
  void send(subscription& s, watch_cache::event_batch batch);
  void send_events(subscription& s);
  void bookmark(std::uint64_t id, const caf::actor& subscriber);
  void expire(subscription& s);
  void expire_all();
  /// Lets the node's informers compare their objects with this cache, and schedules the next check.
  void send_checksums();
  void leave(const caf::actor& subscriber);
  void when_reached(std::int64_t at_least, std::function<void()> serve, on_failure fail);
  [[nodiscard]] std::vector<watch_cache::cached_event_ptr> after(std::int64_t& number,
                                                                 const watch_cache::scope& where) const;

  self_pointer self;
  filtered_cache_config config;
  informer::dated_informer_actor informer_source; ///< Null with `sight::by_reference`.
  references_actor reference_source;              ///< Null with any other sight.
  watch_cache::watch_cache_actor body_source; ///< The watch cache of the type; null for excerpts.
  bool cache_is_there = false;  ///< the watch cache that the source follows
  bool started = false;         ///< a source has brought everything once
  bool synced = false;          ///< the source of now has
  api::object_table objects;
  std::deque<watch_cache::cached_event_ptr> events;
  std::size_t event_bytes = 0;
  std::int64_t newest = 0; ///< number of the newest event, or a revision that is known to follow it
  std::int64_t oldest = 0; ///< a watch can resume after this number
  std::size_t waiting = 0; ///< reads under way to the source
  std::vector<subscription> subscriptions;
};

/// `filtered_cache(self, config, directory)`.
filtered_cache_actor::behavior_type filtered_cache(filtered_cache_state::self_pointer self,
                                                   filtered_cache_config config, directory::directory_actor directory);

} // namespace troupe::actors::node_api
