#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/time.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

/// Which local volumes are backed up together and when, and what the destination stores for them.
namespace troupe::policies::cluster {

struct storage_objects {
  api::object_table claims{}, volumes{}, classes{}, namespaces{};
};

/// A PVC that is bound to a local volume.
struct local_claim {
  api::object_ptr claim{}, volume{};
  bool selected{}, excluded{}; ///< By the annotation troupe.dev/backup
};

struct volume_selection {
  std::vector<local_claim> claims{};
  std::vector<std::string> errors{};   ///< Annotations that request a backup in vain
  std::vector<std::string> warnings{}; ///< Volumes that are not where their StorageClass says
};

/// A PVC's annotation overrides that of its namespace, which overrides that of its StorageClass.
[[nodiscard]] volume_selection select_volumes(const storage_objects& objects);

/// Whether this is a local volume whose directory must exist, because it is neither moving nor being deleted.
[[nodiscard]] bool must_have_directory(const api::object& volume);

/// Returns `first` and the candidates on its node that share a pod with it, directly or through another candidate.
[[nodiscard]] std::vector<local_claim> consistency_group(const local_claim& first, std::vector<local_claim> candidates,
                                                         const api::object_table& pods);

/// One completed backup. The name of its file in the index has all fields, so one listing finds all backups.
struct volume_backup {
  api::object_key claim{};
  api::time_point taken{};
  std::string uid{}, snapshot{}; ///< The PVC's UID, and the start of restic's snapshot ID
  std::int64_t bytes{};

  [[nodiscard]] std::string file() const;
  [[nodiscard]] static std::optional<volume_backup> parse(std::string_view file);
};

/// A recreated PVC gets a new repository, so backups of an empty volume cannot displace those of the lost one.
[[nodiscard]] std::string repository_folder(const api::object_key& claim, std::string_view uid);

/// Returns the backups of one PVC, oldest first, except for those that are dated after `now`.
[[nodiscard]] std::vector<volume_backup> backups_of(std::vector<volume_backup> all, std::string_view uid,
                                                    api::time_point now);

/// Returns why the `restored` backups may not be the intended ones: another PVC had the same name, or volumes that were
/// saved together were not restored together. `index` has the oldest backup first.
[[nodiscard]] std::vector<std::string> restore_warnings(const std::vector<volume_backup>& index,
                                                        const std::vector<volume_backup>& restored,
                                                        bool chosen_by_user);

/// Decides when the scheduled backup of each node starts. A slow node looks like a stuck one, so it keeps running while
/// the next node starts. All times are readings of a steady clock.
class volume_backup_queue {
public:
  /// Nodes that already wait keep their place, and running nodes are not added.
  void set_due(const std::vector<std::string>& nodes);
  /// Returns the node whose backup must start now, if there is one.
  [[nodiscard]] std::optional<std::string> start_next(api::duration now);
  void finish(const std::string& name) { running_.erase(name); }
  [[nodiscard]] api::duration started_at(const std::string& name) const { return running_.at(name); }

private:
  std::vector<std::string> waiting_;
  std::map<std::string, api::duration> running_;
};

/// How long a job of a node, or one pass of a move, may take. The caller must count the bytes itself.
[[nodiscard]] api::duration volume_transfer_timeout(std::uint64_t transferred_bytes);

/// A request of restic's REST protocol, which comes from a node and is not trusted.
struct repository_access {
  enum class action : std::uint8_t { create, list, read, write, remove };
  action verb{};
  std::size_t repository{};
  std::string file{};               ///< Relative to the repository, in the layout of restic's directory and S3 backends
  std::string sha256{};             ///< Of the file's content. Empty for "config".
  std::uint64_t offset{}, length{}; ///< A length of 0 means the rest.
};

/// `path` starts with the repository's number. Returns nothing for a request that restic does not need.
[[nodiscard]] std::optional<repository_access> parse_repository_access(std::string_view method, std::string_view path,
                                                                       std::string_view range);
/// Whether a job of this kind ("backup", "restore" or "prune") may send the request.
[[nodiscard]] bool job_may_access(std::string_view kind, const repository_access& access);

} // namespace troupe::policies::cluster
