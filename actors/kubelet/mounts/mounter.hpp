#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/base/task.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/kubelet/mounts/tools.hpp"
#include "actors/kubelet/volumes/volume_plugin.hpp"
#include "policies/kubelet/volumes/iscsi.hpp"
#include "policies/kubelet/volumes/mount_table.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace troupe::actors::mounts {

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
using mounter_actor = kubelet::volume_plugin_actor::extend<
    /// Its own timer, while programs run or a disk is expected.
    caf::reacts_to<tick_atom>,
    /// From its workers.
    caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>>;

struct mounter_state {
  static inline const char* name = "mounter";
  using self_pointer = stateful<mounter_state, mounter_actor::base>*;
  explicit mounter_state(self_pointer s) : self(s) {}
  using step = std::function<void()>;
  using failure = std::function<void(std::string)>;

  struct job {
    shared<kubelet::volume_use> use;
    std::vector<response_promise<std::string>> answers; ///< who asks again while it is under way joins
    std::string at;                                     ///< where the pod finds it
    step over = [] {};                                  ///< lets the next one have its turn
    std::string last_error = {};                        ///< of a portal
  };
  using job_ptr = std::shared_ptr<job>;

  // mounter.cpp
  caf::result<std::string> publish(const shared<kubelet::volume_use>& use);
  void mount_share(const job_ptr& j);
  void look_at_path(const job_ptr& j);
  void mount(const job_ptr& j, const policies::volumes::command_line& command, const std::string& more = {});
  void give_to_pod(const job_ptr& j);
  void finish(const job_ptr& j, const std::string& path);
  void fail(const job_ptr& j, const std::string& why);
  void run(const std::string& whose, const policies::volumes::command_line& what, std::chrono::seconds limit,
           tools::ended then);
  void wake();
  void woken();
  [[nodiscard]] std::vector<policies::volumes::mount_entry> table() const;
  [[nodiscard]] bool is_mounted(const std::string& path) const;

  // disk.cpp: file systems on disks
  void mount_disk(const job_ptr& j, const std::string& device, const std::string& type, bool read_only);
  void format(const job_ptr& j, const std::string& device, const std::string& type,
              const policies::volumes::command_line& then);
  void check(const job_ptr& j, const std::string& device, const std::string& type, const std::string& found,
             const policies::volumes::command_line& then);
  task<> report_expansion(shared<kubelet::volume_use> use, response_promise<void> answer);
  caf::result<void> expand(const shared<kubelet::volume_use>& use);

  // iscsi.cpp: disks on the network
  void log_in(const job_ptr& j);
  void read_secret(const job_ptr& j, const std::function<void(policies::volumes::secret_words)>& done);
  void try_portals(const job_ptr& j, const policies::volumes::iscsi_disk& disk, std::size_t next,
                   const policies::volumes::secret_words& secrets);
  void await_disk(const job_ptr& j, const policies::volumes::iscsi_disk& disk);
  void run_all(const std::string& whose, std::vector<policies::volumes::tolerant_command> left, const step& done,
               const failure& failed);
  void give_back_disks(const std::string& pod_directory, const step& done);
  /// One after the other for each target: a session that ends must not be one that begins.
  void in_turn(const std::string& target, std::function<void(step over)> work);

  // release.cpp
  caf::result<void> release(const std::string& pod_directory);
  void unmount(std::vector<std::string> left, const std::string& whose, const step& done, const failure& failed);

  self_pointer self;
  environment_ptr env;
  mounter_config config;
  apiserver::apiserver_actor api; ///< null while there is no API server
  std::unique_ptr<tools> programs;
  std::unique_ptr<runtime::worker_pool> pool; ///< for file work on disks, which may be slow
  std::map<std::string, job_ptr> jobs;        ///< by `at`
  struct expected_disk {
    job_ptr who;
    policies::volumes::iscsi_disk disk;
    std::chrono::steady_clock::time_point until;
  };
  std::vector<expected_disk> expected;
  std::map<std::string, std::deque<std::function<void(step)>>> turns; ///< the first of each is at work
  bool armed = false;
  caf::timespan pause{};
};

/// The directory as the kernel's mount table has it. Not for what lies behind a mount: that may wait for a server.
[[nodiscard]] std::string real(const std::string& pod_directory);

/// Where the volume is mounted for its pod.
[[nodiscard]] std::string mount_point_of(const kubelet::volume_use& use);

/// `system.spawn(mounter, env, directory, config)`.
mounter_actor::behavior_type mounter(mounter_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, mounter_config config);

} // namespace troupe::actors::mounts
