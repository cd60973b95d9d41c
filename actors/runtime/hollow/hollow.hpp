#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/runtime/interface/interface.hpp"
#include <caf/fwd.hpp>
#include <caf/timespan.hpp>
#include <functional>
#include <string>

namespace troupe::actors::runtime {

/// Told when a container of a pod has started or ended, if anybody counts what runs where.
using pod_listener = std::function<void(const sandbox_config& pod, bool started)>;

/// A runtime that answers like a real one and runs nothing.
struct hollow_config {
  std::string node;                              ///< for texts
  std::string pod_cidr = "10.244.0.0/24";        ///< addresses of its pods
  caf::timespan sandbox_delay = caf::timespan{0};///< how long the making of a sandbox takes
  caf::timespan start_delay = caf::timespan{0};  ///< how long the start of a container takes
  caf::timespan stop_delay = caf::timespan{0};   ///< how long a container needs to end when it is asked to
  caf::timespan pull_delay = caf::timespan{0};
  pod_listener told;
};

/// Starts the three actors. No thread, no wall clock but the environment's: whole clusters run in virtual time. A
/// container ends only when stopped, unless its annotation or its pod's `troupe.dev/hollow-exit` says "<code>" or
/// "<code>,<seconds after the start>". `troupe.dev/hollow-usage`, "<CPU>,<memory>", is what each container says that it
/// uses.
[[nodiscard]] handles spawn_hollow(caf::actor_system& system, environment_ptr env, hollow_config config);

} // namespace troupe::actors::runtime
