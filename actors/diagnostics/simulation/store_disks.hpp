#pragma once
#include "actors/diagnostics/simulation/disk.hpp"
#include "actors/store/repair/replica_storage.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <functional>
#include <map>

namespace troupe::actors::simulation {

/// One node's replicas of all durable shards. They outlive its processes. Damage ends with its fault unless the replica
/// has been repaired by then, so that no combination of faults loses data for good.
class store_disks {
public:
  /// With `lies`, the disks skip their syncs.
  explicit store_disks(bool lies) : lies_(lies) {}

  /// This object must outlive the result.
  [[nodiscard]] store::replica_storages storages();
  /// Returns null if the node has never had that replica. Damaged and hidden files are returned too.
  [[nodiscard]] store::shard_files* files(std::uint32_t shard = 0) const;
  [[nodiscard]] std::vector<std::uint32_t> shards() const;
  /// Returns null while a replica is damaged or cannot be copied.
  [[nodiscard]] std::unique_ptr<store_disks> copy() const;
  /// Adds the replica of a shard that this node does not have yet.
  void insert(std::uint32_t shard, std::unique_ptr<member_disk> disk,
              policies::cluster::replica_identity identity = {});

  /// Call this when the process has ended. Returns an error if a replica cannot recover.
  [[nodiscard]] std::string crash(bool power, policies::chaos::chance& random);
  /// Sets the source of the free space for the replicas that are opened from now on.
  void measure_with(std::function<storage::engine::disk_level()> level) { level_ = std::move(level); }
  /// Bit rot affects only the replicas that exist now.
  void ail(ailment kind);
  /// Hides the files of one shard or of all, as if they were deleted.
  void lose(std::optional<std::uint32_t> shard = std::nullopt);
  void restore();
  /// Whether the files of shard 0 are hidden or unreadable.
  [[nodiscard]] bool is_damaged() const;
  /// Whether the process has given up files that are intact again. It must restart to use them.
  [[nodiscard]] bool needs_restart() const;

private:
  class replica;

  bool lies_;
  std::function<storage::engine::disk_level()> level_ = storage::engine::current_disk_level;
  ailment ails_ = ailment::none;
  std::map<std::uint32_t, std::shared_ptr<replica>> replicas_;
};

} // namespace troupe::actors::simulation
