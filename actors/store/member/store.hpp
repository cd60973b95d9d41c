#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/health/notices.hpp"
#include "actors/store/interface/backup.hpp"
#include "actors/store/interface/interface.hpp"
#include "actors/store/interface/peer.hpp"
#include "actors/store/interface/view.hpp"
#include "actors/store/member/config.hpp"
#include "actors/store/member/groups.hpp"
#include "actors/store/member/log_writer.hpp"
#include "actors/store/member/shard_files.hpp"
#include "actors/store/member/upkeep.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::store {

/// All that a shard understands: clients, peers, its writer, and what it tells itself.
using shard_actor = local_store_actor::extend_with<member_actor>::extend_with<peer_listener_actor>::extend_with<
  log_listener_actor>::extend_with<snapshot_listener_actor>::extend_with<upkeep_actor>::extend_with<
  viewable_actor>::extend_with<backup_source_actor>::extend_with<health::notice_subscriber>::extend<
  /// Runs a turn. The write path sends this, and a plain message costs less than `defer`.
  caf::reacts_to<run_atom>>;

class shard;

struct store_state {
  static inline const char* name = "store";
  store_state();
  ~store_state();
  std::unique_ptr<shard> core;
};

/// What a shard needs from others.
struct store_dependencies {
  environment_ptr environment;
  std::shared_ptr<shard_files> files; ///< from `open_shard`; the shard is its only user
  peer_actor transport;               ///< null while it is the only member
  /// Provides the fitness notices and the presence of the other hosts. It may be null.
  directory::directory_actor directory{};
};

/// One member of one shard. Ends with `storage_failed` when the disk fails; what was not answered by then may have
/// happened.
shard_actor::behavior_type store(stateful<store_state, shard_actor::base>* self, store_dependencies with,
                                 store_config config);

} // namespace troupe::actors::store
