#pragma once
#include "actors/kubelet/mounts/tools.hpp"
#include "actors/kubelet/steps.hpp"
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "policies/kubelet/volumes/iscsi.hpp"
#include <deque>
#include <filesystem>

namespace troupe::actors::mounts {

struct mounter_config;

/// Logs in to iSCSI targets and out again. Files record which pods use a disk, so that a later process knows when the
/// last one is gone: "plugins/kubernetes.io/iscsi/<hash>/disk.json", and "pods/<uid>" beside it.
class iscsi_sessions {
public:
  iscsi_sessions(actor_core& self, const mounter_config& config, const kubelet::node_api_caller& api, tools& programs)
      : self_(self), config_(config), api_(api), programs_(programs) {}

  /// Runs the steps for one target in order, so that a logout cannot end a session that is just starting.
  task<> serialize(std::string target, task<> steps);
  /// Returns the path of the device. Call it within `serialize`.
  task<std::string> log_in(const kubelet::volume_use& use);
  /// Logs out of the targets that only this pod uses. A failure is reported as a health problem.
  task<> release(std::string pod_directory);
  [[nodiscard]] std::size_t expected_disks() const { return expected_disks_; }

private:
  task<policies::volumes::secret_words> read_secret(const kubelet::volume_use& use) const;
  /// Stops at the first command that fails, and returns its error.
  task<error_or<>> run_all(std::string owner, const std::vector<policies::volumes::tolerant_command>& commands);
  task<> release_disk(std::filesystem::path usage_file, policies::volumes::iscsi_disk disk);

  actor_core& self_;
  const mounter_config& config_;
  const kubelet::node_api_caller& api_;
  tools& programs_;
  std::map<std::string, std::deque<kubelet::resume_function>> waiting_; ///< A target is busy while it has an entry.
  std::size_t expected_disks_ = 0;
};

} // namespace troupe::actors::mounts
