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

/// The progress and the result of an operation. Its actor may block, so it publishes snapshots for other threads.
class operation_status {
public:
  /// Only one actor may call this.
  void set(std::string_view field, api::json::value value);
  /// Has "progress", and when the operation has ended, "done" and either "result" or "error".
  [[nodiscard]] api::json::object get() const { return fields_.get(); }

  std::atomic<bool> canceled{false};

private:
  reloadable<api::json::object> fields_;
};

struct agent_reply {
  api::json::object fields{};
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
  task<agent_reply> call(std::string node, std::string operation, api::json::object arguments, std::string data) const;
  void progress(std::string_view text) const { status->set("progress", api::json::string(text)); }

  environment_ptr env{};
  directory::directory_actor host_directory{};
  schedule_config settings{};
  actor_core* core = nullptr;
  apiserver::apiserver_actor server{};
  std::shared_ptr<operation_status> status{};
};

/// The result of most operations. A part that fails does not stop the others.
struct operation_report {
  [[nodiscard]] api::json::object result() const {
    return {{"items", items}, {"errors", errors}, {"warnings", warnings}};
  }
  /// Runs `step`, and adds its error.
  task<> attempt(std::string subject, task<> step);

  api::json::array items{}, errors{}, warnings{};
};

using operation_body = task<api::json::object> (*)(volume_operation&, api::json::object request);

/// Runs an operation in a new actor. The destructor stops it.
class running_operation {
public:
  /// `context` needs its first three members.
  running_operation(caf::local_actor& parent, volume_operation context, operation_body body, api::json::object request);
  running_operation(const running_operation&) = delete;
  running_operation& operator=(const running_operation&) = delete;
  ~running_operation() { cancel(); }

  void cancel() const;
  [[nodiscard]] api::json::object status() const { return status_->get(); }
  [[nodiscard]] bool done() const { return status().contains("done"); }

private:
  std::shared_ptr<operation_status> status_ = std::make_shared<operation_status>();
  caf::actor actor_;
};

} // namespace troupe::actors::backup
