#pragma once
#include "actors/kubelet/csi/driver_registry.hpp"
#include "policies/kubelet/volumes/volume.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <set>

namespace troupe::actors::csi {

/// The volume plugin for drivers of the Container Storage Interface. It finds them by their sockets, tells the API of
/// them, waits until their volumes are attached, and has the blocking steps done by workers, those of one volume one
/// after another.
using drivers_actor = kubelet::volume_plugin_actor::extend<
    /// From its workers.
    caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>>;

/// Its tasks throw `step_error`.
struct drivers_state {
  static inline const char* name = "drivers";
  using self_pointer = stateful<drivers_state, drivers_actor::base>*;
  explicit drivers_state(self_pointer s) : self(s) {}

  task<> prepare(shared<kubelet::volume_use> use);
  task<> wait_for_attachment(mount_order& order, bool has_mutable_limit);
  /// Copies the metadata of the VolumeAttachment into `order`.
  task<bool> is_attached(mount_order& order, bool has_mutable_limit);
  task<> expand(kubelet::volume_use use);
  task<> release_volumes(const std::string& pod_directory);
  task<> release_once(held_volume volume);
  task<error_or<>> release_volume(const held_volume& volume);
  void drop_wishes(const std::string& pod_directory);
  /// Throws if the pod does not need a call any more that was queued at that time.
  void check_needed(const kubelet::volume_use& use, api::time_point queued) const;
  /// Tells the API which volumes the node may have mounted.
  task<> report_use();

  task<std::string> publish_volume(shared<kubelet::volume_use> use);
  task<std::string> call_publish(shared<kubelet::volume_use> use);
  void renew();
  task<> renew_driver(std::string driver_name);
  task<> renew_one(std::string place);
  void forget(const std::string& pod_directory);
  /// `field` names the reference in errors.
  task<text_map> read_secret(corev1::secret_reference reference, const char* field);
  /// Returns the service account tokens that a CSIDriver requests, as an entry for the volume context.
  task<text_map> fetch_tokens(shared<kubelet::volume_use> use, policies::volumes::driver_rules rules);

  self_pointer self;
  environment_ptr env;
  drivers_config config;
  kubelet::node_api_caller api{self->core()};
  std::unique_ptr<kubelet::task_workers> workers;
  std::unique_ptr<driver_registry> registry;
  /// What the publishing of a volume needs of its preparation, by its unique name.
  struct readiness {
    policies::volumes::driver_rules rules;
    text_map attached;
    bool staged = false;
  };
  std::map<std::string, readiness> ready;
  /// The directories of pods, from their first request until their release.
  std::map<std::string, std::stop_source> active_pods;
  struct release_waiter {
    error_or<>* result; ///< A variable of the waiting task
    kubelet::resume_function resume;
  };
  std::map<std::string, std::vector<release_waiter>> releases; ///< By the directory of the volume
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
  struct attachment_waiter {
    std::string pod_directory;
    kubelet::resume_function resume;
  };
  std::map<std::uint64_t, attachment_waiter> waiting; ///< By the number of its timer
  std::uint64_t last_timer = 0;
};

/// `system.spawn(drivers, env, directory, config)`.
drivers_actor::behavior_type drivers(drivers_state::self_pointer self, environment_ptr env,
                                     directory::directory_actor dir, drivers_config config);

} // namespace troupe::actors::csi
