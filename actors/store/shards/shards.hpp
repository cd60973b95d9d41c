#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/store/interface/stores.hpp"
#include "actors/store/member/config.hpp"
#include "actors/store/member/shard_files.hpp"
#include "actors/store/member/upkeep.hpp"
#include "actors/store/repair/replica_manager.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <optional>

namespace troupe::actors::shards {

struct shards_config {
  /// Of shard 0; that of shard n has its directory beside it, "<path>-<n>".
  store::store_config store;
  /// False on a host without the store: it follows the map and opens no member.
  bool has_store = true;
  caf::timespan timeout{std::chrono::seconds(5)};
  caf::timespan retry_delay{std::chrono::milliseconds(200)};
  caf::timespan reopen_delay{std::chrono::seconds(2)}; ///< after a member that failed
  caf::timespan spread_interval{std::chrono::seconds(2)};
  /// A member of a volatile shard that has no leader for so long may give up what it remembers.
  caf::timespan leader_patience{std::chrono::seconds(10)};
  /// How often a host without a healthy member of its own checks the others, and how long it waits for each.
  caf::timespan route_interval{std::chrono::milliseconds(500)}, probe_timeout{std::chrono::seconds(1)};
  store::replica_host replicas{}; ///< Without storages, the replicas are in the directories of `store`.
};

/// A volatile shard's files, opened beside the schedulers.
struct opened_files {
  std::shared_ptr<store::shard_files> files;
  std::string error;
};

using shards_shell = shards_actor::extend_with<store::ballots_actor>::extend<
    /// From the host's fitness.
    caf::reacts_to<fitness_changed_atom>,
    /// From the membership.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// From shard 0.
    caf::reacts_to<event_atom, shared<store::event_batch>>,
    /// From the opener of a shard.
    caf::reacts_to<open_atom, std::uint32_t, opened_files>>;

/// The inputs that all parts of the actor read.
struct host_context {
  /// Whether the shard is placed on the node.
  [[nodiscard]] bool is_host(const policies::cluster::shard& shard, std::uint64_t node) const;
  [[nodiscard]] bool is_local(const policies::cluster::shard& shard) const { return is_host(shard, config.store.self); }
  [[nodiscard]] store::client client_of(store::store_actor member) const;

  inspectable<shards_shell::base>* self = nullptr;
  shards_config config;
  environment_ptr env;
  directory::directory_actor directory;
  stores members;
  shared<node_list> nodes; ///< Null until the nodes are known.
};

/// Follows the map in shard 0, publishes it to subscribers, and writes changes to it.
class map_tracker {
public:
  using group = policies::cluster::volatile_group;
  /// Returns nothing to reject the change.
  using group_change = std::function<std::optional<group>(const group&)>;

  map_tracker(const host_context& host, std::function<void()> changed) : host_(host), changed_(std::move(changed)) {}

  /// Null before the first load.
  [[nodiscard]] const shared<shard_map>& current() const { return map_; }
  [[nodiscard]] const policies::cluster::shard* find(std::uint32_t id) const { return map_ ? map_->find(id) : nullptr; }
  [[nodiscard]] api::json::object describe() const;

  void shard_0_changed();
  void events(const store::event_batch& batch);
  void subscribe(const caf::actor& subscriber);
  void unsubscribe(const caf::actor_addr& subscriber);
  caf::result<shared<shard_map>, store::mvcc::revision> confirm();

  /// Writes a change to a volatile shard's group, and retries after conflicts. It writes even if the local map has the
  /// change, because that map may be stale. Returns false if the change was rejected or its outcome is unknown.
  task<bool> write_group(std::uint32_t shard, group_change change);
  /// As `write_group`, but succeeds without a write if the local map has the change.
  task<bool> change_group(std::uint32_t shard, group_change change);

private:
  [[nodiscard]] store::client shard_0() const { return host_.client_of(host_.members.find(0)); }
  [[nodiscard]] std::optional<shard_map> with_change(std::uint32_t shard, const group_change& change) const;
  task<> load();
  void load_failed(const char* step, const caf::error& error);
  /// Returns false if this version cannot decode the stored map.
  bool take(const store::mvcc::range_response& found);
  void accept(shard_map fresh, store::mvcc::revision revision);
  task<> confirm_waiting();
  void fail_confirmations(const std::string& reason);

  const host_context& host_;
  std::function<void()> changed_;
  shared<shard_map> map_;
  store::mvcc::revision revision_ = 0; ///< The revision of the map's key, or 0 if it does not exist.
  std::vector<caf::actor> subscribers_;
  std::vector<response_promise<shared<shard_map>, store::mvcc::revision>> confirming_, waiting_;
  std::uint64_t confirmation_round_ = 0; ///< Responses of earlier rounds are dropped.
  store::store_actor watched_;           ///< The member that has the current watch.
  std::uint64_t watch_ = 0;              ///< Batches of earlier watches are dropped.
};

/// Starts and stops this process's members of all shards but shard 0.
class local_members {
public:
  /// `changed` runs when a member has appeared or is gone.
  local_members(const host_context& host, map_tracker& map, std::function<void()> changed)
      : host_(host), map_(map), changed_(std::move(changed)) {}

  /// Also finds the member of shard 0. Returns null if this process has none.
  [[nodiscard]] store::store_actor find(std::uint32_t shard) const;
  [[nodiscard]] api::json::object describe() const;

  void reconcile();
  void open(std::uint32_t shard);
  void opened(std::uint32_t shard, const opened_files& found);
  void watch_over(const shards_status& all);
  task<> retire(std::uint32_t shard, std::uint64_t id);
  void down(const caf::down_msg& message);
  void stop();

private:
  struct tracked_member {
    std::uint64_t id = 0;
    store::own_member_actor handle;
  };
  struct life {
    std::uint64_t member = 0; ///< The ID in the group, or 0 for none.
    bool changing = false;    ///< The life is beginning or ending.
    int silent = 0;           ///< The number of consecutive checks that found no leader.
    bool leading = false;     ///< The result of the last check.
  };

  void track(std::uint32_t shard, std::uint64_t id);
  void start_replica(const policies::cluster::shard& s);
  void mark_closed(std::uint32_t shard);

  // Members of volatile shards.
  void mind_life(std::uint32_t shard);
  task<> begin_life(std::uint32_t shard);
  void pause_life(std::uint32_t shard, caf::timespan time);
  void end_life(std::uint32_t shard, std::string_view why);
  [[nodiscard]] std::set<std::uint64_t> removed() const;

  const host_context& host_;
  map_tracker& map_;
  std::function<void()> changed_;
  std::map<std::uint32_t, caf::actor> running_; ///< A replica manager, a volatile member's supervisor, or null
  std::map<std::uint32_t, tracked_member> own_;
  std::set<std::uint32_t> retiring_, closed_; ///< Shards on other hosts, whose member here is stopping or absent.
  std::map<std::uint32_t, life> lives_;
};

/// Chooses the members that provide the roles "store/<shard>" on this host.
class member_router {
public:
  member_router(actor_core& self, const host_context& host, const map_tracker& map, const local_members& local)
      : host_(host), map_(map), local_(local), timer_(self, "route", [this] { route(); }) {}

  void route();

private:
  struct candidate {
    directory::provider member;
    store::store_actor handle;
    policies::cluster::member_fitness fitness = policies::cluster::member_fitness::unreachable;
  };

  [[nodiscard]] std::vector<std::uint32_t> unsettled_shards() const;
  [[nodiscard]] bool has_impaired_disk() const;
  [[nodiscard]] bool is_withdrawn(std::uint32_t shard, const candidate& local) const;
  task<> choose_members();
  task<> check_fitness(std::uint32_t shard, candidate& checked) const;
  void offer_best(std::uint32_t shard, const std::vector<candidate>& found, const directory::provider_list& providers);
  void finish_routing();

  const host_context& host_;
  const map_tracker& map_;
  const local_members& local_;
  /// Local members that have been healthy. Each serves this host until it stops, its shard moves or its disk fails.
  std::map<std::uint32_t, caf::actor_id> settled_;
  std::map<std::uint32_t, caf::actor_id> withdrawn_; ///< Local members that served this host, and may do so again
  actor_timer timer_;
  bool routing_ = false, route_again_ = false;
};

struct shards_state {
  static inline const char* name = "shards";
  using self_pointer = stateful<shards_state, shards_shell::base>*;
  explicit shards_state(inspectable<shards_shell::base>* self)
      : router(self->core(), host, map, local),
        leader_timer(self->core(), "check_leaders", [this] { start_task(check_leaders()); }) {
    host.self = self;
  }

  void map_changed();
  /// Reads the status of this process's members, or of the members that serve its requests.
  task<shared<shards_status>> gather(bool only_own);
  task<> check_leaders();
  void spread(const shards_status& all);
  [[nodiscard]] std::vector<std::uint64_t> allowed_members(std::uint32_t shard) const;

  host_context host;
  map_tracker map{host, [this] { map_changed(); }};
  local_members local{host, map, [this] { router.route(); }};
  member_router router;
  actor_timer leader_timer;
  std::shared_ptr<void> fitness_subscription;
  std::map<std::uint32_t, policies::cluster::lag_window> lag; ///< By shard
};

/// `shards(self, env, directory, config)`: follows the map, runs this process's members of all shards but shard 0, and
/// chooses the members that serve this host.
shards_shell::behavior_type shards(shards_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, shards_config config);

} // namespace troupe::actors::shards

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shards::opened_files)
