#pragma once
#include "actors/apiserver/interface/extension.hpp"
#include "actors/backup/interface/session.hpp"
#include "actors/volumes/interface/volume_routes.hpp"
#include "policies/cluster/interface/join_identity.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <set>

namespace troupe::actors::backup {

/// Gives backups of the whole cluster away, to whom the authorizers allow it. One runs beside each API server, with the
/// directory role "backup", and reads the members of the store that serve its host.
///   GET    store/snapshot              a backup (docs/reference/formats/storage.md), as long as the client reads
///   GET    store/snapshot?keys=false   the same without the keys of the cluster's CA and of its tokens
using backup_actor = apiserver::extension_actor;

struct backup_config {
  policies::joining::cluster_identity identity; ///< with the keys
  session_config session;                       ///< `about` is made from the identity
  std::size_t sessions_max = 2;                 ///< at a time; each has a thread, and keeps the disk from being cleared
  std::function<outlet_ptr(const apiserver::http_exchange_ptr&)> answer = answer_to;
  schedule_config schedule{};
};

struct backup_state {
  static inline const char* name = "backup";
  using self_pointer = stateful<backup_state, backup_actor::base>*;
  explicit backup_state(self_pointer s) : self(s) {}

  void serve(const apiserver::http_exchange_ptr& x, const apiserver::user& who);
  void stop(caf::error why);

  self_pointer self;
  backup_config config;
  environment_ptr env;
  directory::directory_actor directory;
  std::set<backup_session_actor> sessions;
  volume_routes volumes;
};

/// `backup(self, env, directory, config)`.
backup_actor::behavior_type backup(backup_state::self_pointer self, environment_ptr env,
                                   directory::directory_actor directory, backup_config config);

} // namespace troupe::actors::backup
