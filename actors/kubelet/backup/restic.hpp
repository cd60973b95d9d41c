#pragma once
#include "actors/kubelet/backup/channel.hpp"
#include "net/http/server.hpp"
#include "policies/text/command_line.hpp"

namespace troupe::actors::kubelet {

/// Runs restic on one repository. restic uses its REST protocol on a loopback port, and the control plane fetches the
/// requests from the channel. All calls block, and throw a `command_error`.
class restic_runner {
public:
  /// `directory` is restic's working directory, and gets its cache and temporary files.
  restic_runner(std::shared_ptr<backup_channel> channel, std::size_t repository, const std::string& password,
                std::string directory);

  /// Returns the summary of a backup. The result of `rebuild-index` has "damaged" if files were missing or truncated.
  /// Fails if the disk's free space falls below `free_bytes_min`.
  api::json::object run(const text::command_line& arguments, std::uintmax_t free_bytes_min = 0) const;
  /// Whether the installed version has this command with these flags.
  [[nodiscard]] bool accepts(text::command_line arguments) const;

private:
  void read_line(std::string_view line, api::json::object& summary, std::string& errors) const;

  std::shared_ptr<backup_channel> channel_;
  std::string directory_;
  std::vector<std::string> environment_;
  std::unique_ptr<net::http::server> server_;
};

} // namespace troupe::actors::kubelet
