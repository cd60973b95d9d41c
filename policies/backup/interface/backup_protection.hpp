#pragma once
#include "policies/api/json.hpp"
#include "policies/backup/interface/backup_history.hpp"

/// Whether the cluster or a volume is safe, as `troupe backup status`, the doctor and the dashboard report it.
namespace troupe::policies::cluster {

/// The largest loss that a backup survives: none, that of the data's disk, or that of the data's host.
enum class survived_loss : std::uint8_t { unknown, nothing, disk, host };

struct protection_facts {
  backup_list backups{}; ///< Of the cluster or of one PVC, in all lineages
  backup_lineage lineage{};
  api::duration interval{};
  bool selected = true, excluded = false, supported = true;
  survived_loss survives{};
  std::string error{};    ///< Why the backups could not be listed
  bool needs_key = false; ///< The cluster has a key for volume backups, so its own backup must contain it.
  bool has_node = true;   ///< False for a volume whose node was removed
};

struct protection {
  std::string_view state{};
  std::string message{};                ///< Empty if the user has nothing to do
  std::optional<backup_entry> backup{}; ///< The one that a restore would use
};
[[nodiscard]] protection assess_protection(const protection_facts& facts, api::time_point now);

// docs/reference/formats/volume-backups.md describes these objects.
[[nodiscard]] api::json::object protection_row(const protection_facts& facts, api::time_point now);
[[nodiscard]] api::json::object backup_row(const backup_entry& backup);

} // namespace troupe::policies::cluster
