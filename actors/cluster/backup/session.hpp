#pragma once
#include "actors/cluster/backup/outlet.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/store/interface/shards.hpp"
#include "actors/store/interface/view.hpp"
#include "storage/backup/exporter.hpp"
#include <caf/actor_clock.hpp>
#include <caf/event_based_actor.hpp>

namespace troupe::actors::backup {

struct session_config {
  std::string about;                                ///< `storage::backup::header::about`
  caf::timespan timeout{std::chrono::seconds(10)};  ///< of a question to the store
  caf::timespan patience{std::chrono::seconds(30)}; ///< for types that move between shards
  caf::timespan retry_delay{std::chrono::milliseconds(200)};
  caf::timespan look_interval{std::chrono::seconds(1)}; ///< whether a member wants its state back
  std::size_t ahead_bytes = 1 << 20; ///< of the client: more is read from the disk when it has taken these
};

/// One backup on its way. It reads a disk, so it runs beside the schedulers.
///
/// First it takes a view of each shard, all of this process, within some milliseconds: shard 0 last, so that whatever
/// an object of another shard refers to there is in it, unless it was deleted. The map of shards must name the same
/// places before and after, and want no move; so each type is whole in the shard that the map in shard 0 names. Then
/// it writes, at the client's pace.
struct session_state {
  static inline const char* name = "backup_session";
  using self_pointer = stateful<session_state>*;
  explicit session_state(self_pointer s) : self(s) {}

  void ask_map(std::function<void(const shared<shards::shard_map>&)> then);
  void prepare();
  void take_next();
  void take_view(std::uint32_t shard, const caf::strong_actor_ptr& member);
  void failed(std::uint32_t shard, const caf::error& e);
  /// Rejects the backup with `error`, or with advice if the shard has no quorum.
  task<> explain(std::uint32_t shard, std::string error);
  void write_all();
  void write_more();
  void look();
  void refuse(const std::string& why);
  void give_up(std::string_view why);

  self_pointer self;
  session_config config;
  environment_ptr env;
  directory::directory_actor directory;
  outlet_ptr to;
  caf::actor_clock::time_point until;    ///< for moves to end
  shared<shards::shard_map> map;         ///< by which the views are taken
  std::vector<std::uint32_t> missing;    ///< shards without a view, the next one last
  std::vector<storage::backup::source> sources; ///< until `file` has them
  struct held_view {
    std::weak_ptr<const storage::engine::view> state; ///< null: all of it was read
    std::shared_ptr<const store::viewing> group;
  };
  std::vector<held_view> held;
  std::unique_ptr<storage::backup::exporter> file; ///< once all views are there
  std::uint64_t written = 0;
};

/// `session(self, env, directory, config, to)`.
caf::behavior session(session_state::self_pointer self, environment_ptr env, directory::directory_actor directory,
                      session_config config, outlet_ptr to);

} // namespace troupe::actors::backup
