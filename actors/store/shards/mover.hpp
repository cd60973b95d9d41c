#pragma once
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/stores.hpp"
#include <caf/actor_clock.hpp>
#include <set>

namespace troupe::actors::shards {

struct mover_config {
  caf::timespan interval{std::chrono::milliseconds(200)}; ///< between two looks while there is work
  caf::timespan timeout{std::chrono::seconds(5)};
  /// From the change of the map that places a type until its old shard forgets it: whoever watches there has all of it.
  caf::timespan grace{std::chrono::seconds(5)};
  std::int64_t page_keys = 200;
  std::size_t import_bytes = 2 << 20;
};

using mover_actor = caf::typed_actor<
    /// The shard map has changed.
    caf::reacts_to<changed_atom, shared<shard_map>>>;

/// Drives what the map of shards wants, on the process that leads shard 0. Every step can be done again from its
/// beginning, by this actor or by that of another process. Two may be at work at once for a moment, when the leader
/// changes: who begins to copy changes the map, and everybody looks at the map before each command that another's
/// copy would suffer from. So at most one command of the former driver comes late, and the count of the keys behind
/// the open fence, below which nothing can be forgotten, shows what it has done.
struct mover_state {
  static inline const char* name = "mover";
  using self_pointer = stateful<mover_state, mover_actor::base>*;
  explicit mover_state(self_pointer s) : self(s) {}

  /// Thrown to end a step that cannot continue now. The mover starts over after `config.interval`.
  struct postponed {};
  /// Thrown when another writer has changed the map. The mover starts over at once.
  struct map_conflict {};

  void map_told(const shared<shard_map>& m);
  void look();
  void again();
  task<> advance();
  task<> load_map();
  /// Adds the shard to `available` if it can serve a linearizable read.
  task<> probe_shard(std::uint32_t shard, std::set<std::uint32_t>& available);
  task<> run_step(std::set<std::uint32_t> available);
  [[nodiscard]] bool settled();
  /// Postpones the step if the stored map is no longer the one that the step is based on.
  task<> check_map();
  task<> write_map(const shared<shard_map>& next);

  task<> copy(const policies::cluster::shard_step& step, const std::string& prefix);
  task<std::int64_t> copy_keys(const policies::cluster::shard_step& step, const std::string& prefix);
  task<> forget(std::uint32_t shard, const std::string& prefix);

  // Requests to a member of a shard. `operation` names the request in the log if it fails.
  [[nodiscard]] store::client member(std::uint32_t shard, std::string_view operation);
  response_of<shared<store::command_response>> place(std::uint32_t shard,
                                                     const store::mvcc::placement_request& request);
  response_of<shared<store::command_response>> fence(std::uint32_t shard, const std::string& prefix, bool closed);

  self_pointer self;
  mover_config config;
  stores members;
  shared<shard_map> map;  ///< as it was read last; what is told while a step is under way waits in `told`
  shared<shard_map> told;
  store::mvcc::revision map_revision = 0;
  bool busy = false;    ///< a look or a step is under way, or the timer of the next one
  std::string_view last_operation;
  std::int64_t placed_change = -1; ///< the map in which a placed move was seen first
  caf::actor_clock::time_point placed_at;
};

mover_actor::behavior_type mover(mover_state::self_pointer self, directory::directory_actor directory,
                                 mover_config config);

} // namespace troupe::actors::shards
