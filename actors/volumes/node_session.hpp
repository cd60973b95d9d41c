#pragma once
#include "actors/volumes/interface/volume_operation.hpp"
#include "actors/volumes/volume_repository.hpp"

namespace troupe::actors::backup {

/// Runs jobs on a node's backup agent, and carries out the requests of its restic. The node can reach only the
/// repositories of the job, and only while the job runs.
class node_session final : public repository_jobs {
public:
  node_session(const volume_operation& operation, object_store& store, std::string node,
               policies::cluster::job_scope scope);

  /// Waits until the node admits the session, runs the task from `work`, and ends the session even if that fails. If
  /// the node makes the session yield, `work` is called again. The task fails if its PVC or namespace is deleted.
  task<> hold(std::function<task<>()> work);
  task<job_results> run(volume_job job) override;
  task<> keep_alive(std::string progress) override;

private:
  /// Ends the work of a session at once. It is no `std::runtime_error`, because the handlers of those continue to write
  /// to the repository, which another session may own by then.
  struct session_lost : std::exception {
    explicit session_lost(policies::cluster::session_revocation cause) : revocation(cause) {}
    policies::cluster::session_revocation revocation;
  };

  /// Returns whether the session has yielded.
  task<bool> take_turn(task<> work);
  task<> acquire() const;
  task<> release() const;
  /// Adds the session's ID to the arguments. Throws `session_lost`.
  task<agent_reply> call(const char* verb, policies::cluster::session_arguments arguments = {},
                         std::string data = {}) const;
  task<agent_reply> send(const char* verb, std::string document, std::string data) const;
  /// Throws a `command_error` unless the node still has the job's volumes.
  task<> require_volumes_in_place() const;
  task<> serve(policies::cluster::restic_request request);
  /// Throws the error of a job that failed.
  [[nodiscard]] job_results results_of(const policies::cluster::volume_job_outcome& outcome) const;
  [[nodiscard]] std::chrono::steady_clock::time_point now() const;
  /// Throws a `command_error` if the node has taken too long.
  void check_deadline(std::chrono::steady_clock::time_point since) const;

  const volume_operation& operation_;
  object_store& store_;
  std::string node_;
  policies::cluster::job_scope scope_;
  std::string label_, id_;
  std::chrono::milliseconds longest_run_{};
  reloadable<std::string> deletion_; ///< The error, once the PVC or the namespace is deleted
  volume_job job_;
  bool has_unfinished_job_ = false;
  std::uint64_t transferred_bytes_ = 0;
  std::chrono::steady_clock::time_point job_started_{};
};

/// Carries out one request of a job's restic. Returns nothing if the file does not exist, and throws a
/// `command_error` if the job may not send the request.
[[nodiscard]] std::optional<std::string> access_repository(object_store& store, const volume_job& job,
                                                           const policies::cluster::restic_request& request,
                                                           std::string_view body);

} // namespace troupe::actors::backup
