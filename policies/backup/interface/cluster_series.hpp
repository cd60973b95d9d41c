#pragma once
#include "policies/backup/interface/backup_schedule.hpp"

/// How one host extends and verifies its cluster backups in one destination.
namespace troupe::policies::cluster {

/// Returns the entry of the backup that `node` takes now. `existing` has the backups of all hosts and lineages.
[[nodiscard]] backup_entry next_cluster_backup(const backup_names& names, const backup_list& existing,
                                               std::string_view node, std::string_view lineage, api::time_point now);

/// Returns the position of the backup that has waited longest for a verification, if it has waited for an `interval`.
[[nodiscard]] std::optional<std::size_t> next_to_verify(const backup_list& history, api::duration interval,
                                                        api::time_point now);

/// Returns the local backup that the bucket lacks. `is_new` means that the newest local backup was just taken.
[[nodiscard]] std::optional<backup_entry> backup_to_upload(const backup_list& local, const backup_list& uploaded,
                                                           bool is_new);

} // namespace troupe::policies::cluster
