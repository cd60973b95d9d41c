#pragma once
#include "policies/backup/interface/backup_records.hpp"
#include "policies/volumes/commands.hpp"

/// How `troupe backup verify` updates the store's list of `unrecorded_damage`. Both functions return whether the list
/// has changed.
namespace troupe::policies::cluster {

/// Removes the backups for which the verification has a new result.
bool forget_checked_backups(unrecorded_damage& damage, const command_report& verification);
/// Adds the backups that the verification found damaged, but that a later listing does not show as damaged.
bool add_unrecorded_backups(unrecorded_damage& damage, const command_report& verification,
                            const command_report& listing);

} // namespace troupe::policies::cluster
