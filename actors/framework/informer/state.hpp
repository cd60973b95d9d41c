#pragma once
#include "actors/framework/base/credit.hpp"
#include "actors/framework/base/memory.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/informer/dated.hpp"
#include "actors/framework/informer/outbox.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/api/object_table.hpp"
#include "policies/framework/queueing/token_bucket.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace troupe::actors::informer {

struct informer_config {
  api::group_resource type;
  caf::timespan timeout{std::chrono::seconds(5)};
  caf::timespan retry_delay{std::chrono::milliseconds(200)}; ///< doubled at each failure in a row
  caf::timespan retry_max{std::chrono::seconds(1)};
  std::string cache_role{}; ///< If empty, "watch_cache/" and the type
  bool paged = false;       ///< The cache is a `paged_cache_actor`.
  /// All providers of the cache use the store's revisions, so the watch resumes on the next one without a list.
  bool resumes = false;
  /// How often a resuming informer asks for the current revision. That of a quiet type would leave the history.
  caf::timespan bookmark_interval{std::chrono::minutes(1)};
  std::uint32_t credit = watch_cache::watch_query().credit; ///< Batches under way from the cache
  bool accepts_partial = true; ///< From the cache. One on another host always sends complete objects.
  /// Makes large objects from another host partial. No subscriber may need their bodies, because it cannot load them.
  bool drops_bodies = false;
  bool sends_batches = false; ///< See `accept_batches`.
  /// Limits the objects from another host. While memory is short, large ConfigMaps and Secrets become partial.
  std::shared_ptr<memory_budget> budget = nullptr;
  /// The budget of a cache on this host. A type that it suspends stays suspended until the informer has listed it.
  std::shared_ptr<memory_budget> cache_budget = nullptr;
};

using tables_by_node = std::map<std::string, api::object_table, std::less<>>;

struct informer_state {
  static inline const char* name = "informer";
  using self_pointer = stateful<informer_state, dated_informer_actor::base>*;
  explicit informer_state(self_pointer s) : self(s) {}

  [[nodiscard]] watch_cache::client cache_client() const { return {self->core(), cache, config.timeout}; }
  void cache_changed(const watch_cache::watch_cache_actor& provider);
  /// Opens a new watch. Lists first, unless the previous watch can be resumed.
  task<> list_and_watch();
  void relist();
  /// Returns null if another list has replaced this one between two pages, or if the objects do not fit.
  task<shared<watch_cache::list_result>> list();
  void list_failed(const caf::error& e);
  /// Throws `request_error` if an object is unreadable.
  void replace(const watch_cache::list_result& fresh);
  void restore(const update& saved);
  void send_all_objects();
  void events(const watch_cache::event_batch& batch);
  void subscribe(const caf::actor& subscriber, const std::string& node);
  [[nodiscard]] api::object_table pods_on(const std::string& node);
  void down(const caf::actor_addr& who);
  void publish(std::vector<change> changes);
  /// Adds the update to `pending_batch` if the type is busy. Returns whether it did.
  bool add_to_batch(const update& next, std::size_t bytes);
  void send_batch();
  /// Sends withheld updates to each subscriber once it has caught up.
  task<> flush_when_read();
  void flush(bool even_if_busy);
  [[nodiscard]] bool withholds() const;
  [[nodiscard]] object_handle to_keep(const object_handle& received) const;
  /// Updates `object_bytes`.
  void count(const change& made);
  /// Lists again once the bodies that were dropped for lack of memory fit.
  void refill();
  /// Stops following a type that does not fit into memory. Subscribers keep their objects.
  void suspend();
  void retry();
  void report_failure(const caf::error& e);
  /// Records that the objects differ from those of the cache, and lists again.
  void rebuild(const std::string& cause);
  void request_bookmark();
  void schedule_bookmark();
  caf::result<std::int64_t> read(std::int64_t at_least);
  void answer_readers();
  void fail_readers(const caf::error& e);
  /// Ends what this informer has asked of its cache, and gives the number of the next watch.
  std::uint64_t next_watch();

  /// Waits until the informer has reached a revision.
  struct reader {
    std::int64_t at_least;
    response_promise<std::int64_t> answer;
  };

  self_pointer self;
  informer_config config;
  watch_cache::watch_cache_actor cache;
  api::object_table objects;
  std::size_t object_bytes = 0; ///< Only with a budget
  cache_guard guard;
  actor_timer refill_timer{self->core(), "refill", [this] { refill(); }};
  std::int64_t revision = 0;
  credit_portions taken{16};
  std::uint64_t watch = 0;             ///< number of the current watch; batches of older ones are dropped
  bool synced = false;                 ///< `objects` shows the state at `revision`
  bool resumable = false;              ///< A watch can begin at `revision`.
  std::uint32_t failures = 0;          ///< of lists and watches, since the last list that came
  bool flush_scheduled = false;
  std::vector<outbox> subscribers; ///< see everything
  std::map<std::string, std::vector<outbox>, std::less<>> by_node;     ///< see the pods of one node
  std::multimap<caf::actor_addr, std::string> nodes_of_subscribers;    ///< The inverse of `by_node`.
  std::set<std::string> lagging_nodes; ///< The keys of `by_node` that may have withheld updates
  /// `objects` by node. The first subscription for a node builds it, so that the others need no search.
  std::optional<tables_by_node> pods_by_node;
  std::vector<reader> readers;
  actors::health::reporter health;
  std::optional<update> pending_batch; ///< For the subscribers that accept batches
  std::size_t pending_batch_bytes = 0;
  std::optional<policies::queueing::token_bucket> immediate_updates; ///< The type is busy while this has no tokens.
  actor_timer batch_timer{self->core(), "send_batch", [this] { send_batch(); }};
};

/// `informer(self, config, directory)`. Offers itself to the directory at once; subscribers get their first update when
/// the first list is in. The cache may be on another host and another one later: the informer resumes its watch
/// or lists again, and its subscribers see what is different.
dated_informer_actor::behavior_type informer(informer_state::self_pointer self, informer_config config,
                                             const directory::directory_actor& directory);

} // namespace troupe::actors::informer
