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
/// The last hook of each container, by its ID.
using backup_hook_table = std::map<std::string, backup_hook_actor>;

/// The command waits until `previous` has exited, which keeps a post hook behind the pre hook that it undoes.
/// It is skipped if the job of `skips_with` is canceled by then. Both may be null.
[[nodiscard]] backup_hook_actor spawn_backup_hook(caf::local_actor& parent, node_context_ptr node, backup_hook hook,
                                                  backup_hook_actor previous,
                                                  std::shared_ptr<const backup_channel> skips_with);

struct backup_job_setup {
  std::string ns{};
  std::size_t journal_number = 0;
  backup_hook_table unfinished_hooks{}; ///< The job's hooks wait for these, which canceled jobs may have left.
};

using backup_job_actor = caf::typed_actor<
    /// Ends a wait for a hook. The sender first sets `backup_channel::canceled`, which stops the steps that block.
    caf::reacts_to<cancel_atom>>;

/// The context of one job on a node. It has its own thread, and its methods throw on failure.
class backup_job {
public:
  backup_job(actor_core& core, volume_agent_config node, std::shared_ptr<backup_channel> to_agent,
             backup_job_setup setup = {})
      : config(std::move(node)), channel(std::move(to_agent)), core_(core), ns_(std::move(setup.ns)),
        journal_number_(setup.journal_number), last_hooks_(std::move(setup.unfinished_hooks)) {}

  /// The active pods that use one of the volumes of a request.
  task<pod_list> pods_using(job_volumes volumes) const;
  [[nodiscard]] runtime::client cri() const;
  [[nodiscard]] health::reporter problems() const { return health::reporter(core_.self()); }
  [[nodiscard]] probe_pauses::instant steady_now() const { return core_.self().clock().now(); }
  [[nodiscard]] actor_core& core() const { return core_; }
  void interrupt_wait();
  /// Explains a failure in a container. It waits briefly, because the runtime notices an exit a moment later.
  task<bool> has_container_ended(std::string id) const;
  /// Kills the hook if the job is canceled. A hook whose container ends does not fail.
  task<> run_pre_hook(backup_hook hook);
  [[nodiscard]] std::string path_of(const job_volume& volume) const;

  // These four write the journal first.
  /// Creates a private directory on the same file system as `volume`.
  [[nodiscard]] std::string create_scratch_directory(const std::string& volume);
  /// The same for a volume that does not have to exist.
  [[nodiscard]] std::string create_scratch_beside(const job_volume& volume);
  void thaw_later(const std::string& freezer);
  void run_later(const backup_hook& hook);

  /// Waits until no other job of this process uses the journal.
  task<> load_journal();
  void save_journal() const;
  /// Thaws the pods and runs the post hooks. Returns the error of a hook, which is not repeated. If a container has
  /// restarted, its successor runs the hook.
  task<error_or<>> resume_pods();
  /// Also deletes the journal, unless a pod must still be resumed.
  void remove_scratch_directories();

  const volume_agent_config config;
  const std::shared_ptr<backup_channel> channel;

private:
  using hook_callback = std::function<void(error_or<>)>;
  /// A canceled job skips a pre hook that has not started, and gives a post hook some time to finish.
  enum class hook_kind : std::uint8_t { pre, post };
  void queue_hook(const backup_hook& hook, hook_kind kind, const hook_callback& finish);
  /// Runs `callback` as soon as the job is canceled. It replaces the previous one.
  void on_cancel(std::function<void()> callback);
  /// Waits for the timeout of a pre hook that an earlier process started, because no runtime reports its end.
  task<> outlast_pre_hook(backup_hook post);
  /// Returns the ID of the running container with the pod and the name of `hook`, or an empty string if there is none.
  task<std::string> find_hook_container(backup_hook hook) const;
  /// Like `find_hook_container`, but gives a pod that is still active some time to restart the container.
  task<std::string> await_hook_container(backup_hook hook) const;
  task<error_or<>> run_post_hook(backup_hook hook);
  /// Fails with `canceled` if a canceled job stops waiting for the hook.
  task<error_or<>> run_hook(backup_hook hook, hook_kind kind);
  void abandon_hook(const std::string& label, caf::timespan grace, const hook_callback& finish);

  actor_core& core_;
  std::string ns_;
  std::size_t journal_number_;
  std::shared_ptr<void> journal_reservation_;
  backup_hook_table last_hooks_;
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

/// Starts an actor that undoes what its journal lists, runs the request, cleans up again and exits.
[[nodiscard]] backup_job_actor spawn_backup_job(caf::local_actor& parent, const volume_agent_config& config,
                                                std::shared_ptr<backup_channel> channel,
                                                policies::cluster::volume_job request, const backup_job_setup& setup);

} // namespace troupe::actors::kubelet
