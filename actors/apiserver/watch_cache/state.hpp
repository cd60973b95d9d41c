#pragma once
#include "actors/apiserver/watch_cache/body_reader.hpp"
#include "actors/apiserver/watch_cache/history.hpp"
#include "actors/apiserver/watch_cache/watch_set.hpp"
#include "actors/framework/base/credit.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/tracing.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/quorum_probe.hpp"
#include "actors/store/interface/stores.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <deque>
#include <functional>
#include <map>
#include <vector>

namespace troupe::actors::watch_cache {

struct watch_cache_config {
  api::group_resource type;
  bool sharded = false; ///< where the type is, the role "shards" says; false: in shard 0
  std::size_t history_capacity = 4096;               ///< events
  caf::timespan history_age{std::chrono::minutes(5)}; ///< events older than this are forgotten, as etcd's history is
  caf::timespan store_timeout{std::chrono::seconds(5)};
  /// For a page of a load. It allows for the largest pages of several types on a link of 1 Mbit/s.
  caf::timespan page_timeout{std::chrono::minutes(2)};
  caf::timespan read_timeout{std::chrono::seconds(3)}; ///< wait of a read for a revision not reached yet
  caf::timespan retry_delay{std::chrono::milliseconds(100)};
  environment_ptr env = nullptr; ///< where it notes what it has heard; may be null
  shards::cipher_ptr cipher = nullptr; ///< for encrypted values; null: there are none
  std::chrono::seconds check_interval{300}; ///< How often the cache is compared with the store.
};

/// With what reaches it from inside the process.
using watch_cache_shell = watch_cache_actor::extend_with<body_source_actor>::extend<
    /// From the shards actor.
    caf::reacts_to<changed_atom, shared<shards::shard_map>>>;

struct watch_cache_state {
  static inline const char* name = "watch_cache";
  using self_pointer = stateful<watch_cache_state, watch_cache_shell::base>*;
  explicit watch_cache_state(self_pointer s)
      : self(s), data({}, 0), watches(data, [this] { return own_bodies(); }),
        bodies(data, [this] { return member_client(); }) {}
  [[nodiscard]] body_client own_bodies() const { return {self->core(), self, 2 * config.store_timeout}; }
  [[nodiscard]] store::client member_client() const { return {self->core(), store, config.store_timeout}; }

  // From the store (feed.cpp).
  void store_changed();
  void load();
  using page_handler = std::function<void(const store::mvcc::range_response&)>;
  /// Reads all keys of the type at one revision, and returns that. Stops early if `feed` changes.
  task<std::int64_t> read_pages(const store::mvcc::range_request& options, const page_handler& handle);
  task<> load_pages(std::uint64_t attempt);
  [[nodiscard]] bool allows_partial() const;
  void loaded_at(history fresh, std::int64_t revision);
  void load_failed(std::uint64_t attempt, const caf::error& e);
  task<> begin_watch();
  void watch_refused(const caf::error& e);
  void events(const store::event_batch& batch);
  void retry(std::uint64_t of);
  void lose_store();
  /// Stops following a type that does not fit into memory. Single objects are then read from the store.
  void suspend();
  void report_store_error(const caf::error& e) const;
  void report_contents();
  void report_memory();

  // The periodic check (feed.cpp).
  void schedule_check();
  task<> check_consistency();
  task<> compare_with_store();
  response_of<object_handle> catch_up();
  void rebuild(const std::string& cause);

  // Loss of the quorum (serve.cpp).
  void schedule_probe();
  void probe_quorum();

  // Where the type is (shard.cpp).
  void member_changed(std::uint32_t shard);
  void map_changed(const shared<shards::shard_map>& map);
  void follow_type();
  void ask_waiting();
  /// The last revision that this cache may tell about while it follows that shard, if the shard is at `revision`.
  [[nodiscard]] std::int64_t capped(std::int64_t revision) const;
  struct confirmed_place {
    bool unchanged = false;
    std::int64_t first_shard_revision = 0;
  };
  /// Reads and applies the current shard map.
  task<confirmed_place> confirm_place();
  task<> read_shard_revision(std::uint64_t round);
  void anchored(std::int64_t revision);
  void anchor_failed(std::uint64_t round, const caf::error& e);
  void ask_for_unanchored();

  // For readers.
  caf::result<object_handle> read(const api::object_key& key, std::int64_t at_least);
  caf::result<shared<list_result>> list(const shared<list_query>& query);
  caf::result<std::int64_t> watch(const watch_query& query, const caf::actor& subscriber);
  void credit(std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches);
  void expire_reads();
  void forget_old();
  void follow_limits();

  /// A read that waits: for the revision that makes it consistent, or for the one that it names.
  struct waiting_read {
    std::int64_t at_least; ///< -1: not known yet
    std::chrono::steady_clock::time_point deadline;
    std::function<void()> serve;
    std::function<void(caf::error)> fail;
    bool anchored = false; ///< `at_least` is what the shard had when it was asked
    tracing::context cause = tracing::current();
  };

  void wait(waiting_read r);
  void fail_late(std::vector<waiting_read>& reads);
  void ask_revision();
  void serve_ready();
  /// These return no error unless the response would lack an unreadable object.
  [[nodiscard]] caf::error read_error(const api::object_key& key) const;
  [[nodiscard]] caf::error list_error(const list_query& query) const;
  shared<list_result> result_of(const list_query& query) const;
  task<object_handle> read_complete(api::object_key key);
  task<object_handle> read_from_store(api::object_key key);
  task<shared<body_result>> read_bodies(shared<body_query> query);

  self_pointer self;
  watch_cache_config config;
  directory::directory_actor directory;
  bool offered = false;          ///< readers know of this cache
  shards::shards_actor shards;   ///< null while there is none
  shards::stores members;
  bool placed = false;           ///< it is known where the type is
  policies::cluster::whereabouts here;   ///< what is followed
  policies::cluster::whereabouts wanted; ///< what the map says; the end of `here` comes first
  bool is_fence_polled = false;          ///< The member was asked recently whether it has reached the end of `here`.
  store::store_actor store;      ///< the member of `here.shard`
  history data;
  std::shared_ptr<metrics::cell> objects; ///< how many there are, for the page of metrics
  bool loaded = false;           ///< `data` shows the state of the store
  std::uint64_t feed = 0;        ///< number of the current attempt to load or follow; answers to older ones are dropped
  credit_portions taken{8};
  std::uint64_t store_watch = 0; ///< number of the current watch of the store; batches of older ones are dropped
  std::vector<waiting_read> unanchored; ///< arrived while the question for the revision was under way
  std::vector<waiting_read> waiting;    ///< know their revision, or `anchoring`
  bool anchoring = false;        ///< a question for the committed revision is under way
  std::uint64_t anchor_round = 0; ///< Responses to earlier requests for the revision are dropped.
  actor_timer read_timer{self->core(), "expire_reads", [this] { expire_reads(); }};
  std::deque<std::int64_t> ages; ///< revisions that were the newest at the latest calls of `forget_old`
  watch_set watches;
  body_reader bodies;
  cache_guard guard;
  memory_account object_memory, event_memory, body_memory;
  store::quorum_probe quorum;
  actor_timer probe_timer{self->core(), "probe_quorum", [this] { probe_quorum(); }};
  actors::health::reporter health;
  std::vector<std::string> reported_unreadable; ///< The subjects of the raised problems.
};

/// `watch_cache(self, config, directory)`. Offers itself to the directory once it is loaded.
watch_cache_shell::behavior_type watch_cache(watch_cache_state::self_pointer self, watch_cache_config config,
                                             directory::directory_actor directory);

} // namespace troupe::actors::watch_cache
