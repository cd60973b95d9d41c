#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/framework/base/environment.hpp"
#include "actors/runtime/interface/interface.hpp"
#include "policies/runtime/interface/handler.hpp"
#include <string>
#include <vector>

/// The runtime that a node's configuration names: the embedded one, or one of the host's own.
namespace troupe::actors::cluster {

/// Whether pods of this machine's node are real.
[[nodiscard]] bool runs_containers(const cluster_config& c);

/// What stands before the ids of containers: "troupe", "containerd", "cri-o"; and "containerd://1.6.20".
struct runtime_name {
  std::string name = "troupe", full = "troupe://embedded";
  std::vector<policies::oci::runtime_handler> handlers{}; ///< with what they can do
  bool groups_policy = true;                              ///< it knows supplementalGroupsPolicy
};
[[nodiscard]] runtime_name name_of_runtime(const cluster_config& c);

/// Starts its actors. What the node had in another runtime before is removed first.
/// Null handles: the runtime of the host does not answer yet.
[[nodiscard]] runtime::handles spawn_runtime(caf::actor_system& system, environment_ptr env, const cluster_config& c);

/// Why the runtime cannot run containers; empty if it can.
[[nodiscard]] std::string runtime_problem(const cluster_config& c);

/// Returns why the node cannot attach pods to its external network, and what to do. Empty if it can, or if the network
/// is the built-in one. Blocks.
[[nodiscard]] std::string missing_network_hint(const cluster_config& c);

/// Stops the containers of a stopped node, each with its stop signal and termination grace period.
void end_containers(const cluster_config& c);

/// Removes everything that a stopped node has in its runtime and in the kernel; answers what stays.
[[nodiscard]] std::vector<std::string> purge_runtime(const cluster_config& c, bool images);

} // namespace troupe::actors::cluster
