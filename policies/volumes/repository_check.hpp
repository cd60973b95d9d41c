#pragma once
#include "policies/backup/interface/backup_history.hpp"
#include <map>
#include <set>

namespace troupe::policies::cluster {

/// The names, relative to the repository, and the sizes of a restic repository's files.
using repository_files = std::map<std::string, std::uint64_t>;

/// Returns the name of the backup's snapshot file, or an empty string if it is missing.
[[nodiscard]] std::string snapshot_file(const repository_files& files, const backup_entry& backup);

enum class scrub_scope : std::uint8_t {
  none,
  metadata, ///< All files except the data
  rotating, ///< The new metadata, and a part of the other files that does not grow with the number of backups
  all,
};

/// The last verification of a repository. restic never changes a file, so the result stays valid for as long as a
/// listing shows the same files. Only reading them finds changed content.
struct repository_check {
  static constexpr std::string_view no_problem{};

  api::time_point time{};
  std::string key_hash{};
  std::map<std::string, std::string> problems{}; ///< For each backup ID that was checked, possibly `no_problem`
  std::vector<std::int64_t> inventory{};         ///< Sorted fingerprints of the files' names and sizes
  std::set<std::string> corrupt{};               ///< Files whose hash differs from their name
  std::string cursor{};                          ///< The last data file that was read
  std::string scrubbed{};                        ///< The newest backup at that time
  bool is_partial = false;                       ///< The node's release cannot run `restic check`.
  bool has_leftovers = false;                    ///< A failed backup has uploaded data that the next one can reuse.
  bool needs_prune = false;
  std::set<std::string> failed_drills{}; ///< The IDs of backups that pass the checks, but could not be restored
  /// Files that the destination did not deliver. They are not damaged, but no backup is verified until they are read.
  std::set<std::string> unreadable{};
  /// For each backup ID whose file in the index was read and is intact. Such a file never changes.
  std::map<std::string, std::string> caveats{};
  std::string metadata_cursor{},
      record_cursor{}; ///< The last metadata file, and the last ID in `caveats`, that was read

  [[nodiscard]] std::string encode() const;
  /// Earlier releases recorded files that they could not download as damage, so their findings are checked again.
  [[nodiscard]] static std::optional<repository_check> decode(std::string_view encoded);

  /// False for a backup that was not checked.
  [[nodiscard]] bool has_passed(const std::string& id) const;
  /// Marks the backups that have passed as not checked. Returns whether there were any.
  [[nodiscard]] bool forget_passed();

  void set_inventory(const repository_files& files);
  [[nodiscard]] bool has_lost(const repository_files& files) const;
  [[nodiscard]] bool has_gained(const repository_files& files) const;
  [[nodiscard]] bool includes(const repository_files::value_type& file) const;
  [[nodiscard]] bool covers(const backup_list& backups) const;
  /// Sets the health of the backups, given the current files and the hash of the current key, if there is one.
  void apply(backup_list& backups, const repository_files& files, std::string_view current_key_hash) const;

  /// Returns the files to read, and advances the cursors. A rotating scrub reads a sixtieth of the data, but at most
  /// 4 GiB. It reads at least 64 MiB or eight files. Every scrub includes the `unreadable` files.
  [[nodiscard]] std::set<std::string> next_scrub(const repository_files& files, scrub_scope scope);
  /// Removes the `caveats` of deleted backups, and of those whose file in the index must be read again.
  void expire_records(const backup_list& backups, scrub_scope scope);
};

} // namespace troupe::policies::cluster
