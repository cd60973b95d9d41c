#pragma once
#include "actors/volumes/volume_catalog.hpp"

/// Reconciles what the store remembers about volume backups with the destination.
namespace troupe::actors::backup {

/// Marks the `backups` of `place` whose damage only the store knows.
task<> add_unrecorded_damage(const volume_operation& operation, const object_store& place, backup_list& backups);

/// If only the store knows that a backup of `repository` is damaged, this reads the repository again and records the
/// result in the destination. Retention, the next backup and a restored cluster then all know of the damage.
task<> record_known_damage(const volume_operation& operation, const volume_destination& destination,
                           volume_repository& repository, repository_jobs& jobs);

/// Deletes the records of the last backup for the names that have neither a PVC nor a backup.
task<> delete_unused_records(const volume_operation& operation, const volume_destination& destination);

} // namespace troupe::actors::backup
