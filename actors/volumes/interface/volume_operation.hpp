#pragma once
#include "actors/backup/interface/settings.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "actors/framework/directory/interface.hpp"
#include "net/curl/session.hpp"
#include "policies/framework/command_error.hpp"
#include <atomic>

namespace troupe::actors::backup {

inline const apiserver::resource_path claims_path{"", "v1", "persistentvolumeclaims"},
    volumes_path{"", "v1", "persistentvolumes"}, classes_path{"storage.k8s.io", "v1", "storageclasses"},
    namespaces_path{"", "v1", "namespaces"}, nodes_path{"", "v1", "nodes"}, pods_path{"", "v1", "pods"};

struct operation_snapshot {
  std::optional<std::string> progress{};
  std::optional<api::json::object> response{}; ///< The encoded result of a command, for its client
  std::optional<error_or<>> outcome{};         ///< Is set once the operation has ended

  /// Returns the status that the route `operations/ID` serves.
  [[nodiscard]] api::json::object encode() const;
};

/// The actor of an operation may block, so it publishes snapshots for other threads. Only that actor may change them.
class operation_status {
public:
  [[nodiscard]] operation_snapshot get() const { return snapshot_.get(); }
  void set_progress(std::string text);
  void set_response(api::json::object response);
  /// Only the first call has an effect.
  void finish(error_or<> outcome);

  std::atomic<bool> canceled{false};

private:
  reloadable<operation_snapshot> snapshot_;
};

struct agent_reply {
  std::string document{}; ///< JSON that a node has written, and that is not trusted
  std::string data{};
};

/// The context of one command or scheduled round. It has its own thread, so it may block. Its methods
/// throw a `command_error`, which becomes the operation's error.
struct volume_operation {
  [[nodiscard]] apiserver::client api_client() const;
  /// Returns null if the object does not exist.
  task<api::object_ptr> find(apiserver::resource_path type, std::string ns, std::string name) const;
  task<api::object_ptr> create(apiserver::resource_path type, api::json::object object) const;
  /// Sends a request to a node's volume agent, which must respond within a minute.
  task<agent_reply> call(std::string node, std::string operation, std::string arguments, std::string data) const;
  void progress(std::string text) const { status->set_progress(std::move(text)); }

  environment_ptr env{};
  directory::directory_actor host_directory{};
  schedule_config settings{};
  actor_core* core = nullptr;
  apiserver::apiserver_actor server{};
  std::shared_ptr<operation_status> status{};
  bool is_scheduled = false;
  bool has_one_claim = false; ///< All its work is for one PVC, so it is canceled when that is deleted.
  /// While this is set, a cancellation stops the operation's task, and runs the task from this function instead.
  std::function<task<>()> on_cancel{};
};

/// Returns how many jobs a command or the schedule runs at once. Each needs memory for one file of its repository.
[[nodiscard]] std::size_t concurrent_jobs_max(const environment& env);

using operation_body = std::function<task<>(volume_operation&)>;

using operation_actor = caf::typed_actor<
    /// Runs the operation, and responds when it has ended for any reason. Its status has the outcome.
    caf::reacts_to<run_atom>,
    /// Ends the operation, after its `on_cancel` task if it has one.
    caf::reacts_to<cancel_atom>>;

/// Owns the actor of one operation, which `start` or `run` starts. The destructor stops it without its `on_cancel`
/// task.
class running_operation {
public:
  /// `context` needs its first three members.
  running_operation(caf::local_actor& parent, volume_operation context, operation_body body);
  running_operation(const running_operation&) = delete;
  running_operation& operator=(const running_operation&) = delete;
  ~running_operation();

  void start() const;
  /// Also waits for the outcome. `owner` is the calling actor.
  task<error_or<>> run(actor_core& owner) const;
  void cancel() const;
  [[nodiscard]] operation_snapshot status() const { return status_->get(); }
  /// This is also true if a node or the deletion of the PVC has canceled it.
  [[nodiscard]] bool is_canceled() const { return status_->canceled; }
  [[nodiscard]] bool done() const { return status().outcome.has_value(); }

private:
  std::shared_ptr<operation_status> status_ = std::make_shared<operation_status>();
  operation_actor actor_;
};

} // namespace troupe::actors::backup
