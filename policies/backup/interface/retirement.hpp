#pragma once
#include "policies/backup/interface/backup_history.hpp"
#include <set>

/// Which backups of another lineage `troupe backup retire` deletes.
namespace troupe::policies::cluster {

/// Fails unless the lineage has backups, and seems to have stopped. `interval` is that of this cluster.
[[nodiscard]] error_or<> check_retirement(const backup_list& all, std::string_view lineage, api::duration interval,
                                          bool force, api::time_point now);

struct retirement_plan {
  backup_list deleted{};
  std::set<std::string> reasons_to_keep{}; ///< Empty if no backup stays
};
/// `all` has the backups of one destination. `keeps_newest` is for cluster backups while volume backups of the retired
/// lineage remain, because those need its key.
[[nodiscard]] retirement_plan plan_retirement(const backup_list& all, std::string_view retired, std::string_view own,
                                              bool keeps_newest);
/// Returns "the cluster", or the PVC.
[[nodiscard]] std::string retirement_subject(const backup_entry& backup);

} // namespace troupe::policies::cluster
