#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/kubelet/pod_list.hpp"
#include "actors/runtime/interface/interface.hpp"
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
    caf::reacts_to<status_atom, bool>, caf::reacts_to<tick_atom>>;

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

  void go_down();
  void call_off();
  /// Tells the pods of the first group to end, or the machine that it may.
  void end_group();
  void look();
  void judge(bool containers_run);

  self_pointer self;
  environment_ptr env;
  caf::actor kubelet;
  shutdown_config config;
  std::unique_ptr<machine_hold> hold;
  std::vector<policies::node::shutdown_group> groups; ///< that have not ended
  std::set<std::string, std::less<>> ending;          ///< uids of the first group
  api::time_point deadline{}, quiet_since{};          ///< by the clock of pauses
  std::uint64_t generation = 0;                       ///< of shutdowns begun or called off
};

/// Talks to its kubelet only: (status_atom, bool) whether the machine goes down, (list_atom) → shared<pod_list>, and
/// (stop_atom, uid, seconds) for a pod that has to end in that time.
shutdown_manager_actor::behavior_type shutdown_manager(shutdown_manager_state::self_pointer self, environment_ptr env,
                                                       caf::actor kubelet, shutdown_config config);

} // namespace troupe::actors::kubelet
