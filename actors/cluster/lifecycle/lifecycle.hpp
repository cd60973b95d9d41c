#pragma once
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/cluster/link/links.hpp"
#include "actors/framework/settings/component.hpp"

namespace troupe::actors::cluster {

struct named_step {
  std::string name; ///< For the log and for `troupe inspect`
  step_ptr step;
};

struct lifecycle_parts {
  environment_ptr env;
  /// The state at the start. It outlives the actor, so that a restarted actor knows what its predecessor has applied.
  std::shared_ptr<running_node> node;
  /// Adds the steps that only a real process has. May be null.
  std::function<void(std::vector<named_step>&)> add_steps{};
  bool sends_notices_as_roles = false; ///< Only the simulation sets this, to imitate release 0.3.
};

/// Returns the links actor. Make it the first child, so that the others' last messages are still sent.
[[nodiscard]] supervisor::child_spec links_child(const lifecycle_parts& parts,
                                                 const std::shared_ptr<link::transport>& transport,
                                                 std::shared_ptr<link::channels> channels);

/// Returns the `lifecycle_actor`, which runs the steps, and the actor that checks the node's membership.
[[nodiscard]] child_list lifecycle_children(const lifecycle_parts& parts);

} // namespace troupe::actors::cluster
