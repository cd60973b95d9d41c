#pragma once
#include "actors/kubelet/backup/job.hpp"
#include <deque>

namespace troupe::actors::kubelet {

using backup_reply = caf::result<std::string, std::string>;
using backup_promise = response_promise<std::string, std::string>;

[[nodiscard]] inline backup_reply backup_reply_of(std::string document) { return {std::move(document), std::string()}; }
/// The error for a request whose session has ended.
[[nodiscard]] caf::error backup_session_interrupted();

/// One caller's turn on a node. It runs one job at a time, and relays that job's requests and progress to the caller.
/// It is part of the agent's state, and the agent decides when it is admitted or revoked.
///
///     waiting -> admitted -> revoked -> closed      Each state can also skip to a later one.
class agent_session {
public:
  using instant = std::chrono::steady_clock::time_point;

  /// `sender` is null for the agent's own cleanup.
  agent_session(actor_core& agent, policies::cluster::session_arguments opened, caf::strong_actor_ptr sender);
  agent_session(const agent_session&) = delete;
  agent_session& operator=(const agent_session&) = delete;
  /// The callers of a kubelet that restarts must not wait for their timeout.
  ~agent_session() { close(); }

  [[nodiscard]] bool is_waiting() const { return state_ == state::waiting; }
  [[nodiscard]] bool is_admitted() const { return state_ == state::admitted; }
  [[nodiscard]] bool is_revoked() const { return state_ == state::revoked; }
  [[nodiscard]] bool is_closed() const { return state_ == state::closed; }
  [[nodiscard]] policies::cluster::queued_job queue_entry() const;
  [[nodiscard]] policies::cluster::session_grant grant() const { return {is_waiting(), revocation_}; }
  [[nodiscard]] const std::string& progress() const { return view_.progress; }

  /// Responds with the `grant` as soon as the session stops waiting, or after 30 seconds.
  backup_reply await_grant();
  void admit();
  /// These two cancel the job, which keeps running until it has cleaned up.
  void revoke(policies::cluster::session_revocation reason);
  void close();

  [[nodiscard]] const backup_job_actor& job() const { return job_; }
  /// Whether the caller still wants the messages of the job with this number.
  [[nodiscard]] bool follows_job(std::uint64_t number) const { return view_.job_number == number; }
  void job_started(backup_job_actor job, std::shared_ptr<backup_channel> channel, std::uint64_t number);
  void job_rejected(std::string error);
  void job_progressed(std::string progress);
  void job_requested(shared<repository_request> request);
  void job_finished(policies::cluster::volume_job_outcome outcome) { view_.outcome = std::move(outcome); }
  void job_exited();

  // The requests of the caller. See `spawn_backup_agent`.
  backup_reply next();
  [[nodiscard]] backup_reply read(std::size_t offset) const;
  backup_reply respond(std::optional<int> status, const std::string& data);

  const policies::cluster::session_arguments arguments;
  const caf::strong_actor_ptr caller;
  std::optional<std::size_t> journal; ///< The number of the journal that its job uses or will use
  instant last_call;

private:
  enum class state : std::uint8_t { waiting, admitted, revoked, closed };

  struct buffered_response {
    std::string body;
    memory_account memory{backup_memory_owner};
  };

  /// What the caller can learn of the last job.
  struct job_view {
    std::optional<std::uint64_t> job_number{};
    std::string progress{};
    std::optional<std::string> reported_progress{};
    policies::cluster::volume_job_outcome outcome{};
    std::deque<shared<repository_request>> requests{};
    shared<repository_request> current{}; ///< The request that the caller is carrying out
    std::shared_ptr<buffered_response> response{};
  };

  [[nodiscard]] instant now() const { return agent_.self().clock().now(); }
  void cancel_job();
  /// Call this after each change of the job.
  void notify_caller();
  void send_status();
  void send_grant();

  actor_core& agent_;
  state state_ = state::waiting;
  policies::cluster::session_revocation revocation_{};
  instant since_; ///< When it was opened, or admitted
  backup_job_actor job_;
  std::shared_ptr<backup_channel> channel_;
  job_view view_;
  std::optional<backup_promise> grant_request_, status_request_;
  actor_timer grant_timer_{agent_, "send_grant", [this] { send_grant(); }};
  actor_timer progress_timer_{agent_, "send_progress", [this] { send_status(); }};
  actor_timer heartbeat_timer_{agent_, "send_heartbeat", [this] { send_status(); }};
};

} // namespace troupe::actors::kubelet
