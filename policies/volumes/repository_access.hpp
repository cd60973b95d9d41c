#pragma once
#include "policies/volumes/interface/backup_job.hpp"

/// What the restic of a job may do in the destination. Its requests come from a node, and are not trusted.
namespace troupe::policies::cluster {

/// A request of restic's REST protocol.
struct repository_access {
  enum class action : std::uint8_t { create, list, read, write, remove };
  action verb{};
  std::size_t repository{};         ///< The position of the volume in the job
  std::string file{};               ///< Relative to the repository, in the layout of restic's directory and S3 backends
  std::string sha256{};             ///< Of the file's content. Empty for "config".
  std::uint64_t offset{}, length{}; ///< A length of 0 means the rest.
};

/// `path` starts with the repository's number. Returns nothing for a request that restic does not need.
[[nodiscard]] std::optional<repository_access> parse_repository_access(std::string_view method, std::string_view path,
                                                                       std::string_view range);
/// Whether a job of this kind may send the request. Only a backup and a prune may change the repository.
[[nodiscard]] bool job_may_access(volume_job_kind kind, const repository_access& access);

/// Returns nothing if the job may not send the request. No write can change an existing file, because a file is named
/// after the hash of its `body`. The exception is "config", so the caller must deny a write if that file exists.
[[nodiscard]] std::optional<repository_access> authorize(const volume_job& job, const restic_request& request,
                                                         std::string_view body);

/// Returns restic's listing of `files`, whose names start with the volume's repository. It omits the hidden files.
[[nodiscard]] std::string encode_listing(const job_volume& volume, const std::map<std::string, std::uint64_t>& files);

} // namespace troupe::policies::cluster
