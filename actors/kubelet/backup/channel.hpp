#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/handle.hpp"
#include "actors/framework/base/memory.hpp"
#include "actors/framework/base/message.hpp"
#include "net/http/message.hpp"
#include "net/http/responder.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/volumes/interface/backup_job.hpp"
#include <atomic>

namespace troupe::actors::kubelet {

inline constexpr const char* backup_memory_owner = "volume_backup";
/// The control plane stores no larger file.
inline constexpr std::size_t repository_file_bytes_max = std::size_t{64} << 20;

/// A request of restic that waits for the control plane's response.
struct repository_request {
  net::http::request request{};
  net::http::responder responder{};
  memory_account memory{};
};

} // namespace troupe::actors::kubelet

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::kubelet::repository_request>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::policies::cluster::volume_job_outcome>)

namespace troupe::actors::kubelet {

using job_progress_atom = caf::atom_constant<caf::atom("progress")>;
using job_outcome_atom = caf::atom_constant<caf::atom("outcome")>;
using hook_queued_atom = caf::atom_constant<caf::atom("hookqueued")>;

/// Runs one hook and exits. It is a separate actor, so a canceled job does not have to wait for a tenant's command.
using backup_hook_actor = caf::typed_actor<
    /// Responds when the command has ended. A failed command is `runtime_failed` with a text for the user.
    caf::reacts_to<run_atom>,
    /// Kills the command if it is running.
    caf::reacts_to<cancel_atom>>;

/// A message for the caller has the number of its job, because a canceled job can still send some.
using backup_job_listener = caf::typed_actor<
    /// The job has a new text for the user.
    caf::reacts_to<job_progress_atom, std::uint64_t, std::string>,
    /// restic has sent a request. It sends at most one on each of its connections.
    caf::reacts_to<http_atom, std::uint64_t, shared<repository_request>>,
    /// The job has its result. It still cleans up, and then exits.
    caf::reacts_to<job_outcome_atom, std::uint64_t, shared<policies::cluster::volume_job_outcome>>,
    /// The container with this ID has a new last hook, which can outlive its job.
    caf::reacts_to<hook_queued_atom, std::string, backup_hook_actor>>;

/// Connects the thread of a backup job and restic's HTTP server with the agent. Thread safe.
class backup_channel {
public:
  backup_channel(const backup_job_listener& agent, std::uint64_t job) : agent_(agent), job_(job) {}

  void report_progress(std::string text) const { agent_.notify(job_progress_atom::value, job_, std::move(text)); }
  void forward(repository_request request) const { agent_.notify(http_atom::value, job_, share(std::move(request))); }
  void report_outcome(policies::cluster::volume_job_outcome outcome) const {
    agent_.notify(job_outcome_atom::value, job_, share(std::move(outcome)));
  }
  void report_hook(std::string container, backup_hook_actor hook) const {
    agent_.notify(hook_queued_atom::value, std::move(container), std::move(hook));
  }
  void throw_if_canceled() const {
    if (canceled) throw command_error("the operation was canceled");
  }

  /// This is no message, because a job that blocks does not read its mailbox.
  std::atomic<bool> canceled{false};

private:
  weak_handle<backup_job_listener> agent_;
  std::uint64_t job_;
};

} // namespace troupe::actors::kubelet
