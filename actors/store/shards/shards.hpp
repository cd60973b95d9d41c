#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/directory.hpp"
#include "actors/framework/directory/nodes.hpp"
#include "actors/store/interface/stores.hpp"
#include "actors/store/member/config.hpp"
#include "actors/store/member/shard_files.hpp"
#include "actors/store/member/upkeep.hpp"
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
};

/// A shard's files, opened beside the schedulers. If they are null without an error, this host has no replica.
struct opened_files {
  std::shared_ptr<store::shard_files> files;
  std::string error;
};

using shards_shell = shards_actor::extend_with<store::ballots_actor>::extend<
    /// From the membership.
    caf::reacts_to<nodes_atom, shared<node_list>>,
    /// From shard 0.
    caf::reacts_to<event_atom, shared<store::event_batch>>,
    /// From the opener of a shard.
    caf::reacts_to<open_atom, std::uint32_t, opened_files>,
    /// Its own timers: to load the map again, to open a shard again, to look after the leaders.
    caf::reacts_to<retry_atom, std::uint64_t>, caf::reacts_to<open_atom, std::uint32_t>, caf::reacts_to<tick_atom>,
    /// Its own timer for the next check of the members.
    caf::reacts_to<run_atom, std::uint64_t>>;

struct shards_state {
  static inline const char* name = "shards";
  using self_pointer = stateful<shards_state, shards_shell::base>*;
  using confirmation = response_promise<shared<shard_map>, store::mvcc::revision>;
  explicit shards_state(self_pointer s) : self(s) {}

  // The map (map.cpp).
  void member_changed(std::uint32_t shard);
  void load();
  void follow(store::mvcc::revision after);
  void events(const store::event_batch& batch);
  /// Takes over what shard 0 has under the map's key. False if this program can't read it.
  bool take(const store::mvcc::range_response& found);
  void accept(shard_map fresh, store::mvcc::revision revision);
  /// Writes what `change` makes of the map, again and again if others write, too. `then` hears whether it is so now;
  /// without a value nothing is changed. If nobody knows, false.
  using map_change = std::function<std::optional<shard_map>(const shard_map&)>;
  void change_map(map_change change, std::function<void(bool)> then, int tries = 10);
  /// Writes also what seems to be there: the map of this process may be old.
  void confirm_map(map_change change, std::function<void(bool)> then, int tries = 10);
  void subscribe(const caf::actor& subscriber);
  caf::result<shared<shard_map>, store::mvcc::revision> confirm();
  void ask_confirmation();

  // The members of this process (members.cpp).
  void map_changed();
  [[nodiscard]] bool is_host(const policies::cluster::shard& s, std::uint64_t node) const;
  [[nodiscard]] store::store_actor own_member(std::uint32_t shard) const;
  void track_own_member(std::uint32_t shard, std::uint64_t member);
  void open(std::uint32_t shard);
  void open_files(const policies::cluster::shard& s, std::uint64_t member);
  void opened(std::uint32_t shard, const opened_files& found);
  task<> retire(std::uint32_t shard, std::uint64_t member);
  void down(const caf::down_msg& message);
  void stop(caf::error why);

  // Those of volatile shards (lives.cpp).
  using group = policies::cluster::volatile_group;
  using group_change = std::function<std::optional<group>(const group&)>;
  void change_group(std::uint32_t shard, group_change change, std::function<void(bool)> then);
  void mind_life(std::uint32_t shard);
  void begin_life(std::uint32_t shard);
  void pause_life(std::uint32_t shard, caf::timespan time);
  void end_life(std::uint32_t shard, std::string_view why);
  void watch_over(const shards_status& all);
  [[nodiscard]] std::set<std::uint64_t> removed() const;
  [[nodiscard]] std::vector<std::uint64_t> allowed_members(std::uint32_t shard) const;
  caf::result<bool> note_ballot(std::uint32_t shard, const policies::cluster::ballot& b);

  // Which members provide the roles "store/<shard>" (routes.cpp).
  struct candidate {
    directory::provider member;
    policies::cluster::member_fitness fitness = policies::cluster::member_fitness::unreachable;
  };
  using candidates = std::map<std::uint32_t, std::vector<candidate>>; ///< By shard
  [[nodiscard]] std::vector<std::uint32_t> unsettled_shards() const;
  [[nodiscard]] policies::cluster::member_fitness fitness_of(std::uint32_t shard, const store::store_status& s) const;
  void route();
  void probe(const directory::provider_list& providers);
  void offer_best(std::uint32_t shard, const std::vector<candidate>& found, const directory::provider_list& providers);
  void finish_routing();

  // The leaders (leaders.cpp).
  void look_after_leaders();
  void spread(const shards_status& all);
  /// Reads the status of this process's members, or of the members that serve its requests.
  void gather(bool only_own, std::function<void(shards_status)> then);
  caf::result<shared<shards_status>> status();

  self_pointer self;
  shards_config config;
  environment_ptr env;
  directory::directory_actor directory;
  stores members;
  shared<shard_map> map;                ///< null before the first load
  store::mvcc::revision map_revision = 0; ///< of the map's key; 0: there is none
  std::vector<caf::actor> subscribers;
  std::vector<confirmation> asking, waiting; ///< under way; for the next question
  std::uint64_t confirmation_round = 0; ///< Responses of earlier rounds are dropped.
  store::store_actor watched;           ///< The member that has the current watch
  std::uint64_t watch = 0;              ///< number of the current watch; batches of older ones are dropped
  std::map<std::uint32_t, caf::actor> running; ///< supervisors of own members; null while one is being opened
  struct local_member {
    std::string role;
    store::store_actor handle;
    bool settled = false; ///< It has been healthy, so it serves this host until it stops or the shard moves away.
  };
  std::map<std::uint32_t, local_member> own;  ///< Without shard 0
  std::set<std::uint32_t> retiring, closed;   ///< Shards on other hosts, whose member here is stopping or absent
  std::uint64_t route_timer = 0;
  bool routing = false, route_again = false;
  struct life {
    std::uint64_t member = 0; ///< id in the group; 0: there is none
    bool changing = false;    ///< it begins or ends
    int silent = 0;           ///< so many looks in a row it had no leader
    bool leading = false;     ///< at the last look
  };
  std::map<std::uint32_t, life> lives;  ///< of this process in volatile shards
  shared<node_list> nodes;              ///< null before they are known
  bool ticking = false;
};

/// `shards(self, env, directory, config)`: follows the map, runs this process's members of all shards but shard 0, and
/// chooses the members that serve this host.
shards_shell::behavior_type shards(shards_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, shards_config config);

} // namespace troupe::actors::shards

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shards::opened_files)
