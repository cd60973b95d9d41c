#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/messages.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/kubelet/node/shutdown.hpp"
#include <caf/typed_event_based_actor.hpp>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// Ends the pods in order when the machine goes down, and lets it go down then.
using shutdown_manager_actor = caf::typed_actor<
    /// The machine goes down, or it stays up after all.
    caf::reacts_to<status_atom, bool>>;

/// What holds the machine up.
class machine_hold {
public:
  virtual ~machine_hold() = default;
  virtual void release() = 0;
};

struct shutdown_config {
  std::vector<policies::node::shutdown_grace> graces; ///< none: pods end with the machine
  /// Asks the machine to wait; the function is told, on any thread, when it goes down. Null where it does not.
  std::function<std::unique_ptr<machine_hold>(std::function<void(bool)>)> hold;
  runtime::handles runtime;
  caf::timespan interval = std::chrono::milliseconds(100);
  caf::timespan timeout = std::chrono::seconds(10);
  /// For the news of the last pod to reach the API server, which may go down itself.
  api::duration farewell = std::chrono::seconds(2);
};

struct shutdown_manager_state {
  static inline const char* name = "shutdown_manager";
  using self_pointer = stateful<shutdown_manager_state, shutdown_manager_actor::base>*;
  explicit shutdown_manager_state(self_pointer s) : self(s) {}

  [[nodiscard]] runtime::client cri() const { return {self->core(), config.runtime, config.timeout}; }
  [[nodiscard]] pod_control_client owner() const { return {self->core(), kubelet, config.timeout}; }
  void on_host_status(bool shutting_down);
  task<> stop_pods();
  task<> stop_first_group();

  self_pointer self;
  environment_ptr env;
  pod_control_actor kubelet;
  shutdown_config config;
  std::unique_ptr<machine_hold> hold;
  std::vector<policies::node::shutdown_group> groups; ///< that have not ended
  std::set<std::string, std::less<>> ending;          ///< uids of the first group
  std::uint64_t generation = 0;                       ///< of shutdowns begun or called off
};

shutdown_manager_actor::behavior_type shutdown_manager(shutdown_manager_state::self_pointer self, environment_ptr env,
                                                       pod_control_actor kubelet, shutdown_config config);

} // namespace troupe::actors::kubelet
