#include "policies/volumes/damage_tracking.hpp"

namespace troupe::policies::cluster {

bool forget_checked_backups(unrecorded_damage& damage, const command_report& verification) {
  const auto before = damage.backups.size();
  for (const auto& each : verification.backups())
    // After an error, a backup that is not damaged may only repeat the destination's outdated record.
    if (verification.errors.empty() || each.backup.is_damaged())
      std::erase(damage.backups, unrecorded_damage::name_of(each.backup, each.location));
  return damage.backups.size() != before;
}

bool add_unrecorded_backups(unrecorded_damage& damage, const command_report& verification,
                            const command_report& listing) {
  std::set<std::string> damaged;
  for (const auto& each : verification.backups())
    if (each.backup.is_damaged()) damaged.insert(unrecorded_damage::name_of(each.backup, each.location));
  const auto before = damage.backups.size();
  for (const auto& each : listing.backups())
    if (auto name = unrecorded_damage::name_of(each.backup, each.location);
        !each.backup.is_damaged() && damaged.contains(name))
      damage.backups.push_back(std::move(name));
  return damage.backups.size() != before;
}

} // namespace troupe::policies::cluster
