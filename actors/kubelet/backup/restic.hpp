#pragma once
#include "actors/kubelet/backup/job.hpp"
#include "net/http/server.hpp"
#include "policies/text/command_line.hpp"
#include "policies/volumes/interface/restic_output.hpp"
#include "storage/restic/backend.hpp"

namespace troupe::actors::kubelet {

/// restic could not open the repository, found it damaged, or rejected the command. Problems of the node, such as a
/// full disk or a killed process, have other types.
class restic_failure : public command_error {
public:
  using command_error::command_error;
};

/// Returns the text of the `restic_failure` that `verify` throws, or an empty string.
[[nodiscard]] std::string restic_verification_result(const std::function<void()>& verify);

/// The free space that a restic command must leave. See `disk_guard`.
enum class restic_reserve : std::uint8_t {
  none,     ///< For commands that write no local files
  eviction, ///< For the cache and temporary files
  volume,   ///< For the data of a volume
};

/// Runs restic on one repository. restic uses its REST protocol on a loopback port, and the control plane fetches the
/// requests from the agent. All calls block, and throw a `command_error`.
class restic_runner {
public:
  /// `directory` is restic's working directory, and gets its cache and temporary files.
  restic_runner(const backup_job& job, std::size_t repository, const job_volume& volume, std::string directory);

  /// Makes the later commands use this cache instead of a temporary one.
  void use_cache(std::string directory) { cache_directory_ = std::move(directory); }
  /// Returns the repository's files, for as long as this object exists.
  [[nodiscard]] std::unique_ptr<storage::restic::backend> connect() const;

  /// Throws a `disk_space_error` when the disk reaches the reserve.
  policies::cluster::restic_summary run(const text::command_line& arguments,
                                        restic_reserve reserve = restic_reserve::eviction) const;
  /// Whether the installed version has this command with these flags.
  [[nodiscard]] bool accepts(text::command_line arguments) const;

private:
  void check_can_continue(restic_reserve reserve) const;
  /// Reads until restic closes its output. If this throws, restic is still running.
  [[nodiscard]] policies::cluster::restic_output read_output(int descriptor, std::string_view verb,
                                                             restic_reserve reserve) const;

  std::shared_ptr<backup_channel> channel_;
  disk_guard disk_;
  std::string directory_, cache_directory_, url_path_;
  std::vector<std::string> environment_;
  std::unique_ptr<net::http::server> server_;
};

} // namespace troupe::actors::kubelet
