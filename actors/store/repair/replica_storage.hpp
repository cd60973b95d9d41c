#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/store/member/shard_files.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <optional>

namespace troupe::actors::store {

struct scrub_progress {
  std::uint64_t bytes = 0;
  bool finished = true; ///< The step has completed a pass over all files.
};

/// The place where a node keeps its replica of one durable shard: a directory, or a disk of the simulation. It owns the
/// open files. All methods block.
class replica_storage {
public:
  template <class T> using result = storage::engine::result<T>;
  virtual ~replica_storage() = default;

  /// Returns the files, which may be open already. If the node has never had the replica, this creates it or, without
  /// `create`, returns null. A replica that the node has lost gives the error `missing`.
  virtual result<std::shared_ptr<shard_files>> open(const store_config& config, bool create) = 0;
  /// Returns false while others still use the files.
  virtual bool close() = 0;
  /// Lets the last user close the files.
  virtual void release() = 0;

  // These two report damage through `shard_files::note_damage`. An error means that the check itself has failed.
  /// Looks for deleted, replaced and truncated files.
  virtual result<void> check() = 0;
  /// Reads the next files from the disk, and verifies their checksums.
  virtual result<scrub_progress> scrub() = 0;

  /// Sets the closed files aside, and creates an empty replica that waits for a leader.
  virtual result<void> replace(const store_config& config, policies::cluster::replica_identity identity) = 0;
  /// Keeps the data, but gives the member the ID of its node.
  virtual result<void> reset_identity() = 0;
};

/// Returns the same object for each call with the same shard. Any thread may call it.
using replica_storages = std::function<std::shared_ptr<replica_storage>(std::uint32_t shard)>;

/// Keeps shard 0 in `path`, and shard N in "<path>-N". With an empty path, the replicas are in memory. `on_open` runs
/// before newly opened files are used.
[[nodiscard]] replica_storages replica_directories(std::string path, std::function<void(shard_files&)> on_open = {});

/// Whether a new replica could resolve this error of `replica_storage::open`.
[[nodiscard]] bool is_repairable(const storage::engine::error& error);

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
