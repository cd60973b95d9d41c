#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "policies/backup/interface/backup_history.hpp"
#include "policies/cluster/interface/join_identity.hpp"
#include "policies/cluster/join/restoration.hpp"
#include "policies/text/error.hpp"
#include "storage/backup/restore.hpp"
#include "tools/backup/snapshot.hpp"

namespace troupe::tools::backup {

/// What a backup says of the cluster, beside its objects.
struct cluster_facts {
  policies::joining::cluster_identity identity;
  std::vector<policies::cluster::node_record> nodes;
  std::uint64_t last_id = 0; ///< the highest id ever given to a node that joined
  policies::cluster::shard_map shards;
  policies::cluster::backup_lineage lineage;
  std::optional<api::time_point> taken{}; ///< When the backup was taken
  storage::mvcc::revision newest_revision = 0; ///< Of all shards
};

/// What became of a cluster's backup.
struct restored_cluster {
  actors::cluster::cluster_config node;       ///< that runs it
  policies::joining::restored_members members;
  policies::cluster::backup_lineage lineage;
  std::size_t shards = 0;
  std::string put_aside;                      ///< folder with the store that was there before; empty: there was none
};

/// Makes the data directory of a control-plane node, or gives an existing one of the same cluster the store of the
/// backup, which was verified. The directory is new, or that of a node that does not run. The error is a sentence.
[[nodiscard]] error_or<restored_cluster> restore_cluster(const snapshot_settings& s, const cluster_facts& known,
                                                         std::int64_t now_seconds);

/// Makes the store of one member, which serves nothing but itself, from a backup that was verified. The target must not
/// exist or be empty; after an error nothing of it is left. The answer is the newest revision.
[[nodiscard]] error_or<storage::mvcc::revision> restore_directory(storage::backup::reader& from,
                                                                  const std::string& target,
                                                                  const storage::backup::restore_config& config);

} // namespace troupe::tools::backup
