#pragma once
#include "policies/volumes/interface/job_journal.hpp"
#include <memory>

namespace troupe::actors::kubelet {

/// Each running job has a numbered journal in the directory of local volumes. The file exists only while it lists work
/// to undo. Number 0 is the only journal of older releases.
inline constexpr std::size_t backup_journals_max = 16;
[[nodiscard]] std::string backup_journal_name(std::size_t number);
[[nodiscard]] bool backup_journal_exists(const std::string& home, std::size_t number);
/// Returns an empty journal if there is no file. Throws a `command_error` if it is unreadable.
[[nodiscard]] policies::cluster::job_journal read_backup_journal(const std::string& home, std::size_t number);

/// Reserves a journal within this process while the result lives, or returns null if it is reserved. The agent of a
/// kubelet that has just restarted does not know the jobs that its predecessor is still stopping.
[[nodiscard]] std::shared_ptr<void> try_reserve_backup_journal(std::size_t number);

} // namespace troupe::actors::kubelet
