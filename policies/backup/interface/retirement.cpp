#include "policies/backup/interface/retirement.hpp"
#include "policies/framework/invariant.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

error_or<> check_retirement(const backup_list& all, std::string_view lineage, api::duration interval, bool force,
                            api::time_point now) {
  const auto backups = backups_of(all, lineage);
  if (backups.empty()) return failure(fmt::format("lineage {:?} has no backups; see 'troupe backup list'", lineage));
  // That cluster may have a longer interval than this one.
  const auto idle = std::max<api::duration>(2 * interval, std::chrono::hours(24));
  for (const auto& each : backups)
    if (!force && now - each.taken < idle)
      return failure(fmt::format("lineage {} took a backup at {}, so its cluster may still be running; if it no longer "
                                 "exists, add --force",
                                 lineage, api::format_time(each.taken)));
  return {};
}

retirement_plan plan_retirement(const backup_list& all, std::string_view retired, std::string_view own,
                                bool keeps_newest) {
  invariant(retired != own, "a cluster never retires its own lineage");
  const auto backups = backups_of(all, retired);
  const auto newest = newest_usable(backups).value_or(backup_entry()).id;
  retirement_plan plan;
  for (const auto& backup : backups) {
    if (!is_superseded(backup, all, own))
      plan.reasons_to_keep.insert(fmt::format("kept backups of {}, because this lineage has no newer verified backup "
                                              "of the same object with data and without a warning",
                                              retirement_subject(backup)));
    else if (keeps_newest && backup.id == newest)
      plan.reasons_to_keep.insert(fmt::format("kept {}, which has the key of the remaining volume backups", backup.id));
    else
      plan.deleted.push_back(backup);
  }
  return plan;
}

std::string retirement_subject(const backup_entry& backup) {
  return backup.claim.name.empty() ? "the cluster" : backup.claim.text();
}

} // namespace troupe::policies::cluster
