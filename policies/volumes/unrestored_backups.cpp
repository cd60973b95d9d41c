#include "policies/volumes/unrestored_backups.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>

namespace troupe::policies::cluster {

namespace {

using volume_content = existing_volume::content;

/// Examines the backups of one PVC. A PVC that was recreated has another UID, and therefore another history.
class claim_accounting {
public:
  claim_accounting(const backup_list& history, const backup_list& namesakes, const backup_lineage& lineage,
                   bool was_restored)
      : history_(history), namesakes_(namesakes), lineage_(lineage), claim_(history.back().claim),
        was_restored_(was_restored) {}

  /// `volume` belongs to this PVC.
  [[nodiscard]] std::optional<unrestored_backup> with_own_volume(const existing_volume& volume) const {
    const auto usual = default_backup(history_, lineage_);
    if (volume.data == volume_content::missing) {
      if (usual) return std::nullopt;
      const auto backup = best_of(history_);
      return unrestored_backup{
          fmt::format("{} has a backup only in the unrelated lineage {}; to use it, run '{}', and add "
                      "--node NODE if the volume's node was removed",
                      claim_.text(), backup.lineage, command_for(backup)),
          true};
    }
    // A PVC that was still pending in the cluster backup keeps its UID, but gets a new volume.
    auto earlier = history_;
    std::erase_if(earlier,
                  [&](const auto& each) { return each.lineage == lineage_.id || each.taken >= volume.created; });
    if (!earlier.empty() && !was_restored_) return replaced(earlier, "got a new volume");
    if (volume.data != volume_content::empty || !usual || usual->bytes == 0) return std::nullopt;
    return unrestored_backup{fmt::format("{} is empty, but its backup has data; to get that data, stop its pods, and "
                                         "run '{}'",
                                         claim_.text(), command_for(*usual))};
  }

  /// `volume` belongs to another PVC with the same name.
  [[nodiscard]] std::optional<unrestored_backup> with_other_volume(const existing_volume& volume) const {
    const bool has_own_backup = std::ranges::count(namesakes_, volume.uid, &backup_entry::source) > 0;
    if (was_restored_ && (volume.data == volume_content::present || has_own_backup)) return std::nullopt;
    if (volume.data != volume_content::not_local) return replaced(history_, "was recreated");
    return unrestored_backup{
        fmt::format("{} was recreated without a local volume; to restore its backup into a new PVC, run '{} --to "
                    "{}-restored'",
                    claim_.text(), command_for(best_of(history_)), claim_.name),
        is_lost(history_)};
  }

  [[nodiscard]] unrestored_backup without_volume() const {
    const auto backup = best_of(history_);
    // Without --backup, the restore first looks for a newer directory on the nodes.
    const bool is_default = default_backup_by_name(namesakes_, lineage_).value_or(backup_entry()).id == backup.id;
    return {fmt::format("{} has a backup but no volume; to restore {}, run '{}'", claim_.text(), describe(backup),
                        is_default ? command() : command_for(backup)),
            is_lost(history_)};
  }

private:
  [[nodiscard]] unrestored_backup replaced(const backup_list& candidates, std::string_view reason) const {
    const auto backup = best_of(candidates);
    return {fmt::format("{} {}, so it may lack the data of {}; to replace its data, stop its pods, and run '{} "
                        "--overwrite'; for a copy, use --to NAME instead of --overwrite",
                        claim_.text(), reason, describe(backup), command_for(backup)),
            is_lost(candidates)};
  }

  /// The cluster restore lost a PVC if the PVC still existed after the cluster backup, and this lineage has neither
  /// saved nor restored it.
  [[nodiscard]] bool is_lost(const backup_list& candidates) const {
    if (was_restored_ || lineage_.id == initial_lineage || !backups_of(candidates, lineage_.id).empty()) return false;
    const auto cluster_backup = lineage_.restored_from.value_or(api::time_point());
    return std::ranges::any_of(candidates, [&](const auto& each) { return each.taken >= cluster_backup; }) &&
           std::ranges::any_of(candidates, &backup_entry::bytes);
  }

  [[nodiscard]] backup_entry best_of(const backup_list& candidates) const {
    return default_backup(candidates, lineage_).value_or(newest_usable(candidates).value_or(candidates.back()));
  }
  [[nodiscard]] static std::string describe(const backup_entry& backup) {
    return fmt::format("the {}backup of {} in lineage {}", backup.is_damaged() ? "damaged " : "",
                       api::format_time(backup.taken), backup.lineage);
  }
  [[nodiscard]] std::string command() const {
    return fmt::format("troupe backup restore {} -n {}", claim_.name, claim_.ns);
  }
  [[nodiscard]] std::string command_for(const backup_entry& backup) const {
    return fmt::format("{} --backup {}", command(), backup.id);
  }

  const backup_list& history_;
  const backup_list& namesakes_; ///< The backups of all PVCs with this name
  const backup_lineage& lineage_;
  api::object_key claim_;
  bool was_restored_; ///< This cluster has restored one of the backups.
};

} // namespace

std::vector<unrestored_backup> find_unrestored_backups(const backup_list& index,
                                                       const std::vector<existing_volume>& volumes,
                                                       const backup_lineage& lineage, const restored_claims& restored) {
  std::map<api::object_key, backup_list> by_name;
  std::map<std::pair<api::object_key, std::string>, backup_list> by_claim;
  for (const auto& each : index) {
    by_name[each.claim].push_back(each);
    by_claim[{each.claim, each.source}].push_back(each);
  }
  std::vector<unrestored_backup> found;
  for (const auto& [owner, history] : by_claim) {
    const auto& [name, uid] = owner;
    const claim_accounting claim(history, by_name.at(name), lineage, restored.contains(uid));
    const auto volume = std::ranges::find(volumes, name, &existing_volume::claim);
    std::optional<unrestored_backup> entry;
    if (volume == volumes.end())
      entry = claim.without_volume();
    else
      entry = volume->uid == uid ? claim.with_own_volume(*volume) : claim.with_other_volume(*volume);
    if (entry) found.push_back(std::move(*entry));
  }
  return found;
}

} // namespace troupe::policies::cluster
