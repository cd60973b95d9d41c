#pragma once
#include "actors/kubelet/mounts/iscsi.hpp"
#include "actors/kubelet/volumes/volume_workers.hpp"
#include "policies/kubelet/volumes/host_mount.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::mounts {

using kubelet::step_error;

struct mounter_config {
  std::string node;
  std::string home;                             ///< disks on the network are remembered below "plugins"
  std::string path;                             ///< where programs are looked for first
  std::string disks = "/dev/disk/by-path";      ///< where they appear
  std::function<std::string()> mounted;         ///< text of the kernel's mount table; null: that of this process
  std::chrono::seconds mount_limit{110};        ///< less than a pod waits
  std::chrono::seconds repair_limit{24 * 3600}; ///< a large disk takes its time; pods ask again meanwhile
  std::chrono::seconds answer_limit{5};         ///< for a server to show that it lives
  std::chrono::seconds unmount_limit{15};       ///< then it is taken off by force
  caf::timespan call_timeout = std::chrono::seconds(10); ///< of an API call
};

/// The volume plugin for what a node mounts by programs of its host: `nfs`, `iscsi`, and `local`.
using mounter_actor = kubelet::volume_plugin_actor::extend<kubelet::volume_work_done>;

/// Its tasks throw `step_error`.
struct mounter_state {
  static inline const char* name = "mounter";
  using self_pointer = stateful<mounter_state, mounter_actor::base>*;
  explicit mounter_state(self_pointer s) : self(s) {}

  struct job {
    shared<kubelet::volume_use> use;
    std::string path; ///< The mount point, unless the pod uses a device or a directory directly
  };
  caf::result<std::string> publish(const shared<kubelet::volume_use>& use);
  task<> run_job(job j);
  task<> mount_volume(job& j);
  task<> mount_share(const job& j);
  task<> mount_iscsi(job& j);
  task<> mount_local(job& j);
  task<> mount_disk(job& j, std::string device, std::string_view wanted_type, bool read_only);
  /// Formats an empty disk, and checks any other. Returns a hint for the case that the mount fails.
  task<std::string> prepare_file_system(const job& j, const std::string& device, const std::string& type,
                                        bool read_only);
  task<> mount(const job& j, const policies::volumes::command_line& command, const std::string& hint);
  task<> expand(shared<kubelet::volume_use> use);
  task<> release(std::string pod_directory);
  [[nodiscard]] std::vector<policies::volumes::mount_entry> table() const;
  [[nodiscard]] bool is_mounted(const std::string& path) const;

  self_pointer self;
  mounter_config config;
  kubelet::node_api_caller api{self->core()};
  tools programs{self->core(), config.path};
  iscsi_sessions iscsi{self->core(), config, api, programs};
  std::unique_ptr<kubelet::task_workers> workers; ///< For file operations on disks, which may be slow
  /// By mount point. A repeated request joins the job that is running.
  std::map<std::string, std::vector<response_promise<std::string>>> callers;
};

/// The directory as the kernel's mount table has it. Not for what lies behind a mount: that may wait for a server.
[[nodiscard]] std::string real(const std::string& pod_directory);

/// `system.spawn(mounter, env, directory, config)`.
mounter_actor::behavior_type mounter(mounter_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, mounter_config config);

} // namespace troupe::actors::mounts
