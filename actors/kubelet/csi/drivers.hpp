#pragma once
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/blocking/worker.hpp"
#include "actors/framework/directory/interface.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/kubelet/csi/mounts.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>

namespace troupe::actors::csi {

struct drivers_config {
  std::string node;
  std::string home; ///< drivers register below "plugins_registry", volumes are staged below "plugins"
  caf::timespan look_interval = std::chrono::seconds(1);
  caf::timespan call_timeout = std::chrono::seconds(10);  ///< of an API call
  caf::timespan attach_limit = std::chrono::seconds(90);  ///< then the pod is told, and asks again
  caf::timespan renew_interval = std::chrono::minutes(1); ///< of volumes that their drivers keep fresh
  events::recorder_actor recorder = {};                   ///< null: no events
  /// Is told of sockets of other kinds of plugins, and of all that go. May be null.
  std::function<void(const std::string& socket, bool there)> others = nullptr;
};

using renew_atom = caf::atom_constant<caf::atom("renew")>;

/// The volume plugin for drivers of the Container Storage Interface. It finds them by their sockets, tells the API of
/// them, waits until their volumes are attached, and has the blocking steps done by workers, those of one volume one
/// after another.
using drivers_actor = kubelet::volume_plugin_actor::extend<
    /// Its own timers: looks for drivers; asks again for an attachment; renews volumes.
    caf::reacts_to<tick_atom>, caf::reacts_to<retry_atom, std::uint64_t>, caf::reacts_to<renew_atom>,
    /// From its workers.
    caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>>;

/// Ends a task of the drivers actor. The message is for users.
struct step_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct drivers_state {
  static inline const char* name = "drivers";
  using self_pointer = stateful<drivers_state, drivers_actor::base>*;
  using driver_ptr = std::shared_ptr<const driver>;
  using failure = std::function<void(std::string)>;
  explicit drivers_state(self_pointer s) : self(s) {}

  // drivers.cpp: volumes
  struct job {
    mount_order order;
    response_promise<void> answer;
    api::time_point until{};
    caf::timespan pause{};
    api::time_point attached{}; ///< seen to be so; epoch: not yet
    bool has_mutable_limit = false;
  };
  using job_ptr = std::shared_ptr<job>;
  caf::result<void> prepare(const shared<kubelet::volume_use>& use);
  task<> start_preparation(job_ptr j);
  task<> stage_when_attached(job_ptr j);
  task<bool> is_attached(job_ptr j);
  task<> stage_volume(job_ptr j);
  caf::result<void> grow_volume(const shared<kubelet::volume_use>& use);
  task<> expand(kubelet::volume_use use, driver_ptr by, response_promise<void> answer);
  task<> report_expansion(shared<kubelet::volume_use> use, outcome<void> result, response_promise<void> answer);
  /// Returns the stored PVC. Fails if it has changed since `claim` was read.
  task<api::object_ptr> write_claim_status(api::object_ptr claim, api::json::object body);
  caf::result<void> release_volumes(const std::string& pod_directory);
  void drop_wishes(const std::string& pod_directory);
  /// `done` gets an empty error after success.
  void release_one(const held_volume& volume, failure done);
  /// Why a queued call for the pod is not needed any more; empty if it is.
  [[nodiscard]] std::string reason_to_skip(const kubelet::volume_use& use, api::time_point queued) const;
  /// Tells the API which volumes the node may have mounted.
  task<> report_use();
  /// Runs steps that a timer repeats. If they keep failing, `subject` gets a health problem.
  task<> run_periodic(task<> steps, std::string subject);

  // publish.cpp: what pods see of them
  using path_function = std::function<void(const outcome<std::string>&)>;
  caf::result<std::string> publish_volume(const shared<kubelet::volume_use>& use);
  task<> bring(shared<kubelet::volume_use> use, path_function done);
  void renew();
  task<> renew_driver(std::string driver_name);
  void renew_one(const std::string& place);
  void forget(const std::string& pod_directory);

  // api_calls.cpp: these throw `step_error`
  /// Returns the response even if it has an error status.
  task<shared<apiserver::reply>> call_api(apiserver::call_ptr call);
  task<shared<apiserver::reply>> call_api_checked(apiserver::call_ptr call);
  /// Returns null after any failure, and does not throw.
  task<api::object_ptr> try_read(apiserver::call_ptr call);
  /// Returns null if the driver has no CSIDriver object.
  task<api::object_ptr> read_csi_driver(std::string driver_name);
  /// `field` names the reference in errors.
  task<text_map> read_secret(corev1::secret_reference reference, const char* field);
  /// Returns the service account tokens that a CSIDriver requests, as an entry for the volume context.
  task<text_map> fetch_tokens(shared<kubelet::volume_use> use, policies::volumes::driver_rules rules);
  [[nodiscard]] apiserver::user who() const { return apiserver::node(config.node); }

  // registration.cpp: drivers
  void look();
  void met(const std::string& socket, outcome<std::optional<driver>> found);
  void finish_registration(const std::string& socket, const std::string& problem);
  task<> enter(driver_ptr d, failure done);
  void leave(const std::string& socket);
  task<> remove_from_csi_node(std::string driver_name);
  task<> check_limit(driver_ptr d);
  /// Reads the driver's volume limit again, and writes a changed limit to the CSINode.
  void update_limit(const driver_ptr& d);

  [[nodiscard]] driver_ptr find(std::string_view driver_name) const;

  self_pointer self;
  environment_ptr env;
  drivers_config config;
  apiserver::apiserver_actor api; ///< null while there is no API server
  std::unique_ptr<runtime::worker_pool> pool;

  struct door {
    std::string identity; ///< changes when somebody else listens there
    driver_ptr driver;    ///< Null for another kind of plugin, and before the registration.
    bool busy = false, registered = false;
    caf::timespan pause{}; ///< after the last failure
    api::time_point next{};
  };
  std::map<std::string, door> doors; ///< by socket
  std::map<std::string, driver_ptr, std::less<>> known;
  struct limit_schedule {
    api::time_point updated{}, next_check{};
    bool busy = false;
  };
  std::map<std::string, limit_schedule> limits; ///< Has the same keys as `known`.
  /// What the publishing of a volume needs of its preparation, by its unique name.
  struct readiness {
    policies::volumes::driver_rules rules;
    text_map attached;
    bool staged = false;
  };
  std::map<std::string, readiness> ready;
  /// The directories of pods, from their first request until their release.
  std::map<std::string, std::stop_source> active_pods;
  std::map<std::string, std::vector<failure>> releases; ///< Callers that wait, by the directory of the volume.
  struct publication {
    shared<kubelet::volume_use> use;
    bool busy = true;
  };
  std::map<std::string, publication> published; ///< by the directory of the volume below its pod's
  struct token {
    api::json::object status;
    api::time_point refresh, expires;
  };
  std::map<std::pair<std::string, policies::node::token_need>, token> tokens; ///< by the pod's uid
  std::set<std::string> in_use;                           ///< unique names of volumes that may be mounted
  std::map<std::string, std::set<std::string>> wanted_by; ///< directories of pods, by unique name
  std::optional<std::set<std::string>> reported; ///< what the API was told last; none: an earlier process knows
  std::map<std::uint64_t, job_ptr> waiting;      ///< for their attachments
  std::uint64_t numbers = 0, looks = 0;
};

/// Runs `steps` in the background, and passes the message of a `step_error` to `on_error` unless that is null.
void start_steps(task<> steps, drivers_state::failure on_error = nullptr);

/// `system.spawn(drivers, env, directory, config)`.
drivers_actor::behavior_type drivers(drivers_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, drivers_config config);

} // namespace troupe::actors::csi
