#pragma once
#include "actors/backup/interface/archive.hpp"

/// restic considers the lock of a killed process on another host valid for 30 minutes. An empty marker beside each lock
/// of a job lets the next job remove it at once, and keep the locks of a user's own restic. restic ignores the markers,
/// because their names are not hashes.
namespace troupe::actors::backup {

/// `name` is a file in the folder "locks/" of a repository.
void write_job_lock(object_store& store, const std::string& name, std::string_view content);
void remove_job_lock(object_store& store, const std::string& name);
/// The caller must have the only session that may write to the repository.
void remove_abandoned_job_locks(object_store& store, const std::string& repository);

} // namespace troupe::actors::backup
