#pragma once
#include "actors/framework/health/reporter.hpp"
#include "actors/kubelet/backup/channel.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/volumes/volume_agents.hpp"
#include "policies/volumes/interface/job_journal.hpp"

namespace troupe::actors::kubelet {

using backup_hook = policies::cluster::backup_hook;
using job_volume = policies::cluster::job_volume;
using job_volumes = std::vector<job_volume>;

/// Runs one hook and exits. It is a separate actor, so a canceled job does not have to wait for a tenant's command.
using backup_hook_actor = caf::typed_actor<
    /// Responds when the command has ended. A failed command is `runtime_failed` with a text for the user.
    caf::reacts_to<run_atom>>;

/// The command waits until `previous` has exited, which keeps a post hook behind the pre hook that it undoes.
/// `previous` may be null.
[[nodiscard]] backup_hook_actor spawn_backup_hook(caf::local_actor& parent, node_context_ptr node, backup_hook hook,
                                                  backup_hook_actor previous);

/// A file in the directory of local volumes. It lists what a job must undo, and exists only until that is done.
inline constexpr const char* backup_journal_name = ".backup-journal";

using backup_job_actor = caf::typed_actor<
    /// Ends a wait for a hook. The sender first sets `backup_channel::canceled`, which stops the steps that block.
    caf::reacts_to<cancel_atom>>;

/// The context of one job on a node. It has its own thread, and its methods throw on failure.
class backup_job {
public:
  backup_job(actor_core& core, volume_agent_config node, std::shared_ptr<backup_channel> to_agent)
      : config(std::move(node)), channel(std::move(to_agent)), core_(core) {}

  /// The active pods that use one of the volumes of a request.
  task<pod_list> pods_using(job_volumes volumes) const;
  [[nodiscard]] runtime::client cri() const;
  [[nodiscard]] health::reporter problems() const { return health::reporter(core_.self()); }
  [[nodiscard]] probe_pauses::instant steady_now() const { return core_.self().clock().now(); }
  [[nodiscard]] actor_core& core() const { return core_; }
  void interrupt_wait();
  /// Stops waiting for the hook if the job is canceled.
  task<> run_pre_hook(backup_hook hook);
  [[nodiscard]] std::string path_of(const job_volume& volume) const;

  // These three write the journal first.
  /// Creates a private directory on the same file system as `volume`.
  [[nodiscard]] std::string create_scratch_directory(const std::string& volume);
  void thaw_later(const std::string& freezer);
  void run_later(const backup_hook& hook);

  void load_journal();
  void save_journal() const;
  /// Thaws the pods and runs the post hooks. Returns the error of a hook, which is not repeated.
  task<error_or<>> resume_pods();
  /// Also deletes the journal, unless a pod must still be resumed.
  void remove_scratch_directories();

  const volume_agent_config config;
  const std::shared_ptr<backup_channel> channel;

private:
  using hook_callback = std::function<void(error_or<>)>;
  void queue_hook(const backup_hook& hook, const hook_callback& finish);
  /// Runs `callback` as soon as the job is canceled. It replaces the previous one.
  void on_cancel(std::function<void()> callback);
  /// Waits for the timeout of a pre hook that an earlier process started, because no runtime reports its end.
  task<> outlast_pre_hook(backup_hook post);
  /// Fails with `canceled` if the hook is still running `grace` after the job was canceled.
  task<error_or<>> run_hook(backup_hook hook, caf::timespan grace);
  void abandon_hook(const std::string& label, caf::timespan grace, const hook_callback& finish);

  actor_core& core_;
  std::map<std::string, backup_hook_actor> last_hooks_; ///< By container ID
  std::optional<probe_pauses::instant> canceled_at_;
  std::function<void()> on_cancel_;
  policies::cluster::job_journal journal_;
};

/// Returns one result for each volume.
task<std::vector<policies::cluster::saved_snapshot>> save_volumes(backup_job& job, job_volumes volumes);
/// Returns whether a pod still uses the former directory.
task<bool> restore_volume(backup_job& job, job_volume volume);
/// These two return restic's error, which is empty on success. They throw if the node has a problem.
[[nodiscard]] std::string check_repository(backup_job& job, const job_volume& volume);
[[nodiscard]] std::string drill_restore(backup_job& job, const job_volume& volume);
void prune_repositories(backup_job& job, const job_volumes& volumes);

/// Starts an actor that cleans up after an earlier job, runs the request, cleans up again and exits.
[[nodiscard]] backup_job_actor spawn_backup_job(caf::local_actor& parent, const volume_agent_config& config,
                                                std::shared_ptr<backup_channel> channel,
                                                policies::cluster::volume_job request);

} // namespace troupe::actors::kubelet
