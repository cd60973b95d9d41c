#pragma once
#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace troupe::policies::cluster {

/// A command that runs in a container before or after its volumes are copied.
struct backup_hook {
  std::string label{}, container{}; ///< A name for errors, and the container's ID
  std::vector<std::string> command{};
  std::chrono::milliseconds timeout{};
  /// These identify the container after a restart. The journal of an older release lacks them.
  std::string pod_uid{}, container_name{};
};

/// What a node must undo when a backup job ends. It is a file, so that the next process can finish the work.
struct job_journal {
  std::vector<std::string> directories{}; ///< To delete
  std::vector<std::string> freezers{};    ///< The control files of the cgroups to thaw
  std::vector<backup_hook> post_hooks{};
  std::string pre_hook_container{}; ///< The ID of the container whose pre hook may still be running
  std::string ns{};                 ///< The namespace of the job, or empty if it is unknown

  [[nodiscard]] bool is_empty() const;
  [[nodiscard]] std::string encode() const;
  /// Returns nothing if the file is damaged. An empty journal is never written.
  [[nodiscard]] static std::optional<job_journal> decode(std::string_view encoded);
};

} // namespace troupe::policies::cluster
