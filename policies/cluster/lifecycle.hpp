#pragma once
#include "policies/framework/node_record.hpp"

/// The decisions of a node's lifecycle.
namespace troupe::policies::cluster {

/// The part of a node's configuration that the cluster assigns.
struct assignment {
  component_set components;
  component_set disabled_in_cluster{};
  std::uint64_t generation = 0;
  bool operator==(const assignment&) const = default;
};

/// Whether a process can change between these sets of components without a restart.
[[nodiscard]] bool fits_same_process(component_set from, component_set to);

enum class placement_action : std::uint8_t { none, save, restart };
/// `restart_requested` says that the components have stopped following the records, even if those have changed back.
[[nodiscard]] placement_action plan_placement(const assignment& saved, const assignment& wanted,
                                              bool restart_requested);

/// What a stopped node must do to start with another assignment.
struct adoption_plan {
  bool removes_pods = false;
  bool initializes_store = false;
  bool stays_founder = false; ///< A store that returns to the node must join the existing members.
  bool removes_api_credentials = false;
};
[[nodiscard]] adoption_plan plan_adoption(const assignment& saved, const assignment& next);

enum class key_task : std::uint8_t { none, create, fetch, report };
/// Returns the node's next part in a rotation. It reports a version only once it is `serving` with it.
[[nodiscard]] key_task plan_keys(const key_version& running, const key_status& recorded, bool serving,
                                 bool has_keyring = false);

} // namespace troupe::policies::cluster
