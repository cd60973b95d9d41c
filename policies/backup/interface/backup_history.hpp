#pragma once
#include "policies/api/resource.hpp"
#include "policies/api/time.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The rules that cluster backups and volume backups share: their owner, their order and their health.
namespace troupe::policies::cluster {

/// The key in shard 0 that has the encoded lineage. Only a restore writes it.
inline constexpr std::string_view backup_lineage_key = "/troupe/backup/lineage";
/// Where a cluster backup has the key for volume backups.
inline constexpr std::string_view volume_key_record = "/registry/secrets/kube-system/troupe-volume-backup-key";
inline constexpr std::string_view initial_lineage = "initial";

/// The history of a cluster since it was created or restored. A cluster changes only the backups of its own lineage.
struct backup_lineage {
  std::string id{initial_lineage};      ///< After a restore, eight hexadecimal digits
  std::vector<std::string> ancestors{}; ///< The parent is first.
  /// When the cluster backup that started this lineage was taken. Release 0.3.0 does not record it.
  std::optional<api::time_point> restored_from{};

  [[nodiscard]] backup_lineage child(std::uint32_t random, std::optional<api::time_point> backup_taken = {}) const;
  /// Whether `other` is this lineage or one of its ancestors.
  [[nodiscard]] bool includes(std::string_view other) const;
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static error_or<backup_lineage> decode(std::string_view encoded);
};
[[nodiscard]] bool is_restored_lineage(std::string_view id);
/// Returns "_ID" for the names of files. It is empty for the initial lineage.
[[nodiscard]] std::string lineage_suffix(std::string_view id);

enum class backup_health : std::uint8_t { unverified, verified, damaged };

/// One completed backup of the cluster or of a volume.
struct backup_entry {
  api::object_key claim{}; ///< Empty for a cluster backup
  api::time_point taken{};
  std::string source{}; ///< The PVC's UID, or the node that took the cluster backup
  std::string id{};     ///< The start of restic's snapshot ID, or the name of the cluster backup's file
  std::int64_t bytes{};
  std::int64_t sequence{};
  std::string lineage{initial_lineage};

  backup_health health{};
  bool failed_drill{}; ///< Of a cluster backup, whose checksums may still be right
  std::optional<api::time_point> verified{};
  std::string problem{}; ///< Why it is damaged, or could not be verified
  /// Of a verified cluster backup: the revision that created its key for volume backups, or 0 if it has none.
  std::int64_t key_revision{};
  std::string caveat{}; ///< Of a repository's newest backup: why it may lack data, such as a skipped hook

  [[nodiscard]] bool is_damaged() const { return health == backup_health::damaged; }
  [[nodiscard]] bool is_verified() const { return health == backup_health::verified; }
  void set_damaged(std::string reason);

  /// Returns "_sSEQUENCE" unless that equals the time, and the lineage's suffix. Older releases ignore such names.
  [[nodiscard]] std::string name_suffix() const;
  /// Needs `taken`. It skips invalid parts, so the caller must check that the name round-trips.
  void read_name_suffix(std::string_view suffix);
};
/// Sorted by sequence number, so the newest backup is last.
using backup_list = std::vector<backup_entry>;
void sort_backups(backup_list& backups);

/// Returns a number above those of all `existing` backups. It is the time in microseconds whenever that is large
/// enough, so a backup of a release without sequence numbers fits into the same order.
[[nodiscard]] std::int64_t next_sequence(const backup_list& existing, api::time_point now);

/// Returns the backups of one lineage, and unless `source` is empty, of one source.
[[nodiscard]] backup_list backups_of(const backup_list& all, std::string_view lineage, std::string_view source = {});
/// Returns the newest backup that is not known to be damaged.
[[nodiscard]] std::optional<backup_entry> newest_usable(const backup_list& history);
/// Returns the time of that backup, unless it is in the future.
[[nodiscard]] std::optional<api::time_point> last_success(const backup_list& history, api::time_point now);

/// Allows for the difference between the clocks of two hosts.
[[nodiscard]] bool is_from_the_future(api::time_point time, api::time_point now);
/// A time in the future comes from a wrong clock, so it also counts as older than `age`.
[[nodiscard]] bool is_older_than(api::time_point time, api::duration age, api::time_point now);
[[nodiscard]] bool is_backup_due(const backup_list& history, api::duration interval, api::time_point now);

/// Returns the default for a restore: the newest usable backup of the nearest lineage that has one. If all are damaged,
/// it returns a damaged one, because the damage may not affect it.
[[nodiscard]] std::optional<backup_entry> default_backup(const backup_list& candidates, const backup_lineage& own);

/// The same for all PVCs that had one name. It considers only the last of them, even if its backups are damaged.
[[nodiscard]] std::optional<backup_entry> default_backup_by_name(backup_list candidates, const backup_lineage& own);

/// Whether lineage `own` has a verified backup that is newer than this cluster backup, or than all in this volume
/// backup's repository, so that it may be retired.
[[nodiscard]] bool is_superseded(const backup_entry& backup, const backup_list& all, std::string_view own);

} // namespace troupe::policies::cluster
