#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/store/repair/replica_storage.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <optional>

namespace troupe::actors::store {

struct storage_request {
  enum class action : std::uint8_t {
    open,
    create,
    check,
    scrub,     ///< One step
    scrub_all, ///< Without pauses, for a member that has failed
    close,
    replace,
    reset_identity,
  };
  action kind = action::check;
  policies::cluster::replica_identity identity{}; ///< For `replace`
  bool read_members = false;                      ///< For `open`
};

struct storage_response {
  std::optional<storage::engine::error> error{};
  std::shared_ptr<shard_files> files{};
  bool sole_voter = false; ///< According to the opened log, if `read_members` was set
  scrub_progress progress{};
};

using storage_worker_actor = caf::typed_actor<caf::replies_to<run_atom, storage_request>::with<storage_response>>;

struct storage_worker_state {
  static inline const char* name = "replica_storage";
};

/// Makes the blocking calls to one replica's storage. Spawn it with `spawn_blocking`.
storage_worker_actor::behavior_type storage_worker(stateful<storage_worker_state, storage_worker_actor::base>* self,
                                                   const std::shared_ptr<replica_storage>& disk,
                                                   const store_config& config);

} // namespace troupe::actors::store

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::store::storage_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::store::storage_response)
