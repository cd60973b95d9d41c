#pragma once
#include "policies/backup/interface/backup_history.hpp"

/// The records that describe backups, in the destination and in the store. Their formats are released.
namespace troupe::policies::cluster {

/// Returns the record of the last verification of a cluster backup.
[[nodiscard]] std::string encode_verification(const backup_entry& backup);
/// Sets the health of a listed cluster backup. It stays unverified if the record is missing or invalid.
void apply_verification(std::string_view encoded, backup_entry& backup);

/// What the store remembers of the last backup of a PVC name, or of a host's last cluster backup. It shows if a
/// destination was changed or rolled back.
struct last_backup_record {
  std::int64_t sequence{};
  std::string time{}, location{};
  bool needs_hook = false;

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static std::optional<last_backup_record> decode(std::string_view encoded);
  /// Returns a warning if `index` has neither this backup nor a later one. `claim` is empty for the cluster.
  [[nodiscard]] std::optional<std::string> missing_from(const backup_list& index, const api::object_key& claim) const;
  /// Whether the record of a deleted PVC is no longer needed. `index` is that of the `destination`.
  [[nodiscard]] bool is_obsolete(const backup_list& index, const api::object_key& claim, std::string_view destination,
                                 api::time_point now) const;
};

/// The PVCs of which this cluster has restored a backup. A restore usually puts the data into a PVC with a new UID.
struct restored_claims {
  std::vector<std::string> uids{}; ///< Oldest first

  /// Keeps the newest 1,000 UIDs.
  void add(const std::string& uid);
  [[nodiscard]] bool contains(std::string_view uid) const;
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static restored_claims decode(std::string_view encoded);
};

/// The damaged backups that a destination could not record. A failing disk often corrupts files and then becomes
/// read-only, so its own records still show them as verified. The store keeps this list instead.
struct unrecorded_damage {
  std::vector<std::string> backups{}; ///< From `name_of`, oldest first

  /// `location` is that of the destination.
  [[nodiscard]] static std::string name_of(const backup_entry& backup, std::string_view location);
  /// Keeps the newest 1,000 names.
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static unrecorded_damage decode(std::string_view encoded);
  /// Whether `apply` would mark a backup that is not known to be damaged.
  [[nodiscard]] bool changes(const backup_list& listed, std::string_view location) const;
  /// Marks the affected backups of one destination as damaged.
  void apply(backup_list& listed, std::string_view location) const;
};

} // namespace troupe::policies::cluster
