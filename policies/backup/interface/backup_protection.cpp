#include "policies/backup/interface/backup_protection.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

protection assess_selection(const protection_facts& facts) {
  if (facts.excluded) return {"Excluded"};
  if (!facts.supported)
    return {"Unsupported", "Troupe backs up only its local volumes. Back up this one in another way, and annotate it "
                           "with troupe.dev/backup=false."};
  if (!facts.error.empty()) return {"Unknown", fmt::format("The backups cannot be listed: {}.", facts.error)};
  if (facts.interval.count() == 0) return {"NotScheduled", "Scheduled backups are disabled. Set backup-interval."};
  if (!facts.selected)
    return {"NotScheduled", "The volume is not selected. Annotate the PVC, its namespace or its StorageClass with "
                            "troupe.dev/backup=true, or with false if it needs no backup."};
  return {};
}

protection assess_history(const protection_facts& facts, bool is_restorable, api::time_point now) {
  const auto history = backups_of(facts.backups, facts.lineage.id);
  if (history.empty() && is_restorable)
    return {"Inherited", "All backups belong to the cluster from which this one was restored. Run 'troupe backup "
                         "restore --all' if data is missing, and then 'troupe backup create'."};
  if (history.empty()) return {"NoBackup", "There is no backup. Run 'troupe backup create'."};
  if (history.back().is_damaged())
    return {"Damaged", fmt::format("The newest backup is damaged: {}. Check the destination, and run 'troupe backup "
                                   "create'.",
                                   history.back().problem)};
  if (!facts.has_node)
    return {"Stale", "The volume's node was removed, so its data may exist only in the backups. Join the node again, "
                     "or run 'troupe backup restore --all --node NODE'."};
  if (is_from_the_future(history.back().taken, now))
    return {"Stale", "The newest backup is dated in the future. Check the clock, and run 'troupe backup create'."};
  if (facts.needs_key && history.back().is_verified() && history.back().key_revision == 0)
    return {"Stale", "The newest backup lacks the key of the volume backups. Run 'troupe backup create'."};
  // The next backup needs time to start and to finish.
  const auto age_max = facts.interval * 5 / 4 + backup_retry_delay(facts.interval) + std::chrono::seconds(30);
  if (is_older_than(history.back().taken, age_max, now))
    return {"Stale", "A scheduled backup is overdue. Run 'troupe backup create' to see why."};
  if (std::ranges::none_of(
          history, [&](const auto& each) { return each.is_verified() && !is_older_than(each.taken, age_max, now); }))
    return {
        "Unverified",
        history.back().problem.empty()
            ? "No recent backup has been verified. Run 'troupe backup verify'."
            : fmt::format("The backups may be intact, but {}. Check the destination, and run 'troupe backup verify'.",
                          history.back().problem)};
  if (facts.survives == survived_loss::nothing)
    return {"SameDisk", "The backups are on the same disk as the data, or in memory. Set backup-dir to another disk "
                        "or a file server, or set backup-s3-url."};
  return {"Protected"};
}

} // namespace

protection assess_protection(const protection_facts& facts, api::time_point now) {
  auto backup = default_backup(facts.backups, facts.lineage);
  if (backup && backup->is_damaged()) backup.reset();
  auto result = assess_selection(facts);
  if (result.state.empty()) result = assess_history(facts, backup.has_value(), now);
  result.backup = std::move(backup);
  return result;
}

api::json::object protection_row(const protection_facts& facts, api::time_point now) {
  constexpr std::array<std::string_view, 4> losses{"unknown", "nothing", "disk", "host"};
  const auto result = assess_protection(facts, now);
  api::json::object row;
  row["state"] = result.state;
  if (!result.message.empty()) row["message"] = result.message;
  if (!result.backup) return row;
  const auto& backup = *result.backup;
  row["id"] = backup.id;
  row["lastBackup"] = api::format_time(backup.taken);
  row["ageSeconds"] = std::chrono::floor<std::chrono::seconds>(now - backup.taken).count();
  if (backup.verified) row["verified"] = api::format_time(*backup.verified);
  row["survives"] = losses.at(static_cast<std::size_t>(facts.survives));
  return row;
}

api::json::object backup_row(const backup_entry& backup) {
  constexpr std::array<std::string_view, 3> states{"Unverified", "Verified", "Damaged"};
  api::json::object row{{"kind", "Cluster"}, {"node", backup.source}};
  if (!backup.claim.name.empty())
    row = {{"kind", "Volume"}, {"namespace", backup.claim.ns}, {"name", backup.claim.name}, {"uid", backup.source}};
  row["id"] = backup.id;
  row["time"] = api::format_time(backup.taken);
  row["sequence"] = backup.sequence;
  row["lineage"] = backup.lineage;
  row["bytes"] = backup.bytes;
  row["state"] = states.at(static_cast<std::size_t>(backup.health));
  if (backup.verified) row["verified"] = api::format_time(*backup.verified);
  if (!backup.caveat.empty()) row["message"] = backup.caveat;
  if (backup.is_damaged()) row["message"] = backup.problem;
  return row;
}

} // namespace troupe::policies::cluster
