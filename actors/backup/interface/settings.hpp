#pragma once
#include "actors/backup/interface/archive.hpp"
#include "actors/backup/interface/session.hpp"
#include "policies/backup/interface/backup_protection.hpp"

namespace troupe::actors::backup {

struct drill_result {
  std::uint64_t keys{};
  std::string volume_key{}; ///< Empty if the backup has none
  std::string problem{};    ///< Why the backup cannot be restored
};

enum class directory_kind : std::uint8_t {
  disposable, ///< The default, which is deleted and created with the data directory
  plain,
  mounted,   ///< On neither the root file system nor that of the data directory
  unmounted, ///< Below a mount point in /etc/fstab that is not mounted
};

/// What backups need from the real machine. All calls block.
class backup_host {
public:
  virtual ~backup_host() = default;
  [[nodiscard]] virtual directory_kind kind_of_directory() const = 0;
  /// Compares the primary destination with `data`, which is absolute or relative to the data directory. It is empty
  /// for data on another host, which has these `addresses`.
  [[nodiscard]] virtual policies::cluster::survived_loss survives(const std::string& data,
                                                                  const std::vector<std::string>& addresses) const = 0;
  /// Restores a cluster backup into a temporary store, and reads it. Throws a `command_error` if the host fails.
  [[nodiscard]] virtual drill_result drill(const storage::backup::reader::source& from) const = 0;
};

struct bucket_options {
  std::shared_ptr<const std::atomic<bool>> canceled{}; ///< May be null
  net::s3::retry_options retries{};
};

struct schedule_config {
  std::string cluster_id{}, node_name{};
  api::duration interval = std::chrono::hours(12);
  std::size_t retention = 5;
  session_config session{};
  std::shared_ptr<local_archive> local{};
  /// Connects to the bucket, and may block. Null if there is no bucket.
  std::function<error_or<std::unique_ptr<remote_archive>>(bucket_options)> open_remote{};
  std::shared_ptr<const backup_host> host{}; ///< Without it, only the cluster is backed up.
};

} // namespace troupe::actors::backup
