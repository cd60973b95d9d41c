#pragma once
#include "actors/kubelet/device_plugins.hpp"
#include "actors/kubelet/devices/health_monitor.hpp"
#include "actors/kubelet/steps.hpp"
#include "policies/api/devices/held_claim.hpp"
#include <caf/typed_event_based_actor.hpp>

namespace troupe::actors::devices {

using held_claims = std::map<std::string, policies::dra::held_claim>; ///< By UID

struct claims_config {
  std::string node;
  std::string home; ///< "<data dir>/dra": a file for each claim below "claims", for each driver below "drivers"
  caf::timespan interval = std::chrono::seconds(5);      ///< of looks at drivers, while there are any
  caf::timespan wipe_delay = std::chrono::seconds(30);   ///< the slices of a driver that is away for so long go
  caf::timespan call_timeout = std::chrono::seconds(10); ///< of an API call
};

/// The node's side of dynamic resource allocation. It has neither threads nor a timer before a driver comes.
using claims_actor = kubelet::resource_claims_actor::extend<
    /// For the pod resources API.
    caf::replies_to<read_atom>::with<shared<held_claims>>,
    /// From who looks into the registry of plugins: a socket that is no driver's of volumes came, or a socket went.
    caf::reacts_to<offer_atom, std::string, bool>,
    /// From the health stream of a driver.
    caf::reacts_to<changed_atom>,
    /// From its workers.
    caf::reacts_to<runtime::done_atom, std::uint32_t, std::string, runtime::continuation>>;

struct claims_state {
  static inline const char* name = "resource_claims";
  using self_pointer = stateful<claims_state, claims_actor::base>*;
  using held_claim = policies::dra::held_claim;
  explicit claims_state(self_pointer s) : self(s) {}

  struct driver {
    std::string registration;    ///< its socket in the registry; empty: it has left
    std::string socket, service; ///< where and how it is asked
    std::optional<api::time_point> away_since;
  };
  using driver_map = std::map<std::string, driver>; ///< by name

  void load();
  task<shared<kubelet::device_grant>> prepare(object_handle pod, std::string container);
  task<> prepare_claim(const held_claim& wanted);
  /// Null if not all of the pod's claims are prepared.
  [[nodiscard]] shared<kubelet::device_grant> grant(const api::object& pod, const std::string& container) const;
  task<> release(std::string pod);
  task<> release_claim(std::string pod, std::string uid);

  void offered(const std::string& socket, bool there);
  task<> greet(std::string socket);
  void look();
  task<> release_orphan(std::string pod);
  task<> wipe(std::string driver_name);
  void arm();
  void sync_health() const { monitor->sync(held, env->now()); }

  self_pointer self;
  environment_ptr env;
  claims_config config;
  kubelet::node_api_caller api{self->core()};
  std::unique_ptr<kubelet::task_workers> workers;
  std::unique_ptr<health_monitor> monitor;
  std::map<std::string, held_claim> held; ///< by uid; the same as the files
  driver_map drivers;                     ///< that have registered, until their slices are removed
  std::set<std::string> sockets;          ///< that are in the registry
  std::set<std::string> silent;           ///< those of them that are to be asked again
  std::set<std::string> orphans;          ///< uids of pods that are gone and still hold claims
  actor_timer timer{self->core(), "check_drivers", [this] { look(); }};
};

/// `system.spawn(resource_claims, env, directory, config)`.
claims_actor::behavior_type resource_claims(claims_state::self_pointer self, environment_ptr env,
                                            const directory::directory_actor& dir, claims_config config);

} // namespace troupe::actors::devices

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::devices::held_claims>)
