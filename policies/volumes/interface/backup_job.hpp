#pragma once
#include "policies/text/error.hpp"
#include "policies/volumes/interface/job_admission.hpp"
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

/// The documents between an API server and the backup agent of a node. `actors/kubelet/backup/agent.hpp` lists the
/// requests that carry them. Hosts of different releases exchange them, so a key never changes.
namespace troupe::policies::cluster {

enum class volume_job_kind : std::uint8_t {
  backup,
  restore,
  prune,
  check,   ///< Checks the structure of a repository.
  drill,   ///< Restores a backup into a temporary directory.
  cleanup, ///< Only undoes what an interrupted job has left.
};
[[nodiscard]] std::string_view name_of(volume_job_kind kind);

/// The volume that a job works on. The default is for a repository whose PVC is not on the node.
struct job_target {
  std::string ns{}, claim{}, volume{};
  std::string handle = "verification"; ///< The job's temporary files are on the file system of this directory.
  std::int64_t capacity{};

  [[nodiscard]] bool has_claim() const { return !volume.empty(); }
};

/// One volume of a job, with its repository.
struct job_volume {
  job_target target{};
  std::string repository{}, password{};
  bool is_locked = false; ///< restic must first remove stale locks.
  /// The files that the API server omits from restic's listings. The node does not receive this list.
  std::set<std::string> hidden{};

  // For a backup
  bool creates_repository = false, repairs_index = false;
  std::optional<std::int64_t> free_bytes{}; ///< What the destination can still take, if that is known
  // For a restore or a drill
  std::string snapshot{};
  std::int64_t bytes{};
  bool overwrites = false;
  // For a prune
  bool repacks = false;        ///< Rewrites partly used files. That frees the most space, but needs some first.
  bool has_spare_room = false; ///< Unused data may stay in partly used files, so that fewer of them are rewritten.
  bool is_skipped = false;     ///< Only an older release lists volumes that it does not prune.
};

struct volume_job {
  volume_job_kind kind{};
  std::vector<job_volume> volumes{};

  [[nodiscard]] std::string encode(std::string_view session) const;
  /// Fails if this release cannot run the job.
  [[nodiscard]] static error_or<volume_job> decode(std::string_view encoded);
};

/// Identifies a volume's directory, to notice when its disk is no longer mounted. The times are in microseconds.
struct volume_origin {
  std::int64_t mount_path_length{}, created{}, seen{};
};
/// Is part of a job's result, and of the index.
inline constexpr auto volume_origin_fields = [](auto& origin, auto field) {
  field("mountPathLength", origin.mount_path_length);
  field("created", origin.created);
  field("seen", origin.seen);
};

/// The result of a backup job for one volume.
struct saved_snapshot {
  std::string id{};
  std::int64_t bytes{}, added_bytes{};
  std::string warning{};                 ///< About earlier backups
  std::string caveat{};                  ///< Why this backup may lack data
  std::optional<volume_origin> origin{}; ///< Older releases do not report it.
  std::optional<bool> has_hook{};        ///< Unset unless a pod ran a pre hook or declared that it needs none
};

struct job_results {
  std::vector<saved_snapshot> snapshots{}; ///< Of a backup, one for each volume
  std::optional<bool> has_stale_mount{};   ///< Of a restore: a pod still uses the former directory.
  /// Of a check or a drill: restic's error, which is empty on success. A release without such jobs leaves it unset.
  std::optional<std::string> repository_error{};
};

/// How a job ended.
struct volume_job_outcome {
  std::optional<job_results> results{}; ///< Unset if it failed
  std::string error = "the job was interrupted";
  bool is_repository_error = false; ///< restic rejected the repository, and the node itself has no problem.
};

/// A request of restic's REST protocol, without its body.
struct restic_request {
  std::string method{}, path{}, range{};
  std::size_t body_bytes{};
};

struct volume_job_status {
  std::string progress{};
  std::optional<restic_request> request{};
  std::optional<volume_job_outcome> outcome{}; ///< Is set once the job has ended

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static volume_job_status decode(std::string_view encoded, volume_job_kind kind);
};

/// The arguments of the other requests of a session.
struct session_arguments {
  std::string session{};
  bool waits = false;                   ///< For "open". Older releases ignore it, and respond at once.
  std::optional<std::size_t> offset{};  ///< For "read"
  std::optional<int> response_status{}; ///< For the last "respond" to a request
  // For "open". Older releases ignore these, and run one session at a time.
  job_scope scope{};
  bool is_scheduled = false;
  std::chrono::milliseconds longest_run{}; ///< See `queued_job`.

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static session_arguments decode(std::string_view encoded);
};

/// Why a node has taken a session from its caller, who must then close it.
enum class session_revocation : std::uint8_t { none, yielded, canceled };

/// The response to "open", and to each request of a revoked session.
struct session_grant {
  bool is_busy = false;
  session_revocation revocation{};

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static session_grant decode(std::string_view encoded);
};

/// The response to "cancel".
struct canceled_jobs {
  std::map<std::string, std::string> progress{}; ///< By the label of the job's scope

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static canceled_jobs decode(std::string_view encoded);
};

struct measure_request {
  std::vector<std::string> handles{};
  std::optional<std::int64_t> seconds{}; ///< Without it, the node only checks that the directories exist.

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static measure_request decode(std::string_view encoded);
};

/// What a node reports about the directory of a volume.
struct directory_size {
  enum class status : std::uint8_t { present, missing, unknown };
  status state{};
  std::optional<std::int64_t> bytes{}; ///< Unset if the node ran out of time
  std::string error{};                 ///< Why the state is unknown

  [[nodiscard]] bool is_present() const { return state == status::present; }
  [[nodiscard]] bool is_missing() const { return state == status::missing; }
  [[nodiscard]] bool is_unknown() const { return state == status::unknown; }
};
using directory_sizes = std::map<std::string, directory_size>; ///< By handle

[[nodiscard]] std::string encode_sizes(const directory_sizes& sizes);
/// Returns an entry for each handle of the request, and for no other.
[[nodiscard]] directory_sizes decode_sizes(std::string_view encoded, const measure_request& request);

} // namespace troupe::policies::cluster
