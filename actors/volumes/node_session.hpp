#pragma once
#include "actors/volumes/interface/volume_operation.hpp"
#include "actors/volumes/volume_repository.hpp"

namespace troupe::actors::backup {

/// Runs jobs on a node's backup agent, and carries out the requests of its restic. The node can reach only the
/// repositories of the job, and only while the job runs.
class node_session final : public repository_jobs {
public:
  /// `label` starts each progress message.
  node_session(const volume_operation& operation, object_store& store, std::string node, std::string label);

  /// Waits until the node has no other session, runs `work`, and ends the session even if that fails.
  task<> hold(task<> work) const;
  task<api::json::array> run(std::string kind, api::json::array volumes) override;
  task<> keep_alive(std::string progress) override;

private:
  task<> acquire() const;
  task<agent_reply> call(const char* verb, api::json::object arguments, std::string data) const;
  task<agent_reply> call(const char* verb) const { return call(verb, {}, {}); }
  task<> serve(api::json::object request);
  [[nodiscard]] std::chrono::steady_clock::time_point now() const;
  /// Throws a `command_error` if the node has taken too long.
  void check_deadline(std::chrono::steady_clock::time_point since) const;

  const volume_operation& operation_;
  object_store& store_;
  std::string node_, label_, id_, kind_;
  api::json::array volumes_;
  bool has_unfinished_job_ = false;
  std::uint64_t transferred_bytes_ = 0;
  std::chrono::steady_clock::time_point job_started_{};
};

/// Carries out one request of a job's restic. Returns nothing if the file does not exist, and throws a
/// `command_error` if the job may not send the request.
[[nodiscard]] std::optional<std::string> access_repository(object_store& store, std::string_view kind,
                                                           const api::json::array& volumes,
                                                           const api::json::object& request, std::string_view body);

} // namespace troupe::actors::backup
