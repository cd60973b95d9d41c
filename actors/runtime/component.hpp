#pragma once
#include "actors/framework/settings/process_config.hpp"
#include "actors/runtime/hollow/hollow.hpp"
#include "actors/runtime/interface/embedded.hpp"
#include "policies/text/error.hpp"
#include <functional>

namespace troupe::actors::runtime {

/// Whether the host has a kubelet whose pods are not simulated.
[[nodiscard]] bool runs_containers(const process_config& host);

struct runtime_name {
  std::string name = "troupe";            ///< The prefix of container IDs, such as "containerd"
  std::string full = "troupe://embedded"; ///< With the version, such as "containerd://1.6.20"
  std::vector<policies::oci::runtime_handler> handlers{};
  bool groups_policy = true; ///< The runtime supports supplementalGroupsPolicy.
};
[[nodiscard]] runtime_name name_of_runtime(const process_config& host);

/// Starts the selected runtime, after removing the node's pods from a previous one. `configure` adds the values that
/// other components determine. Returns null handles if the host's runtime does not respond yet.
[[nodiscard]] handles spawn_runtime(caf::actor_system& system, environment_ptr env, const process_config& host,
                                    const std::function<void(embedded_config&)>& configure);
/// Starts the runtime of one hollow node.
[[nodiscard]] handles spawn_simulated(caf::actor_system& system, const environment_ptr& env, const process_config& host,
                                      const std::string& node, const std::string& pod_cidr,
                                      const pod_listener& listener);

/// Fails if the runtime cannot run containers.
[[nodiscard]] error_or<> check_runtime(const process_config& host);

/// Returns why the node cannot attach pods to its external network, and what to do. Empty if it can, or if the network
/// is the built-in one. Blocks.
[[nodiscard]] std::string missing_network_hint(const process_config& host);

/// Stops the containers of a stopped node, each with its stop signal and termination grace period.
void end_containers(const process_config& host);

/// Removes everything that a stopped node has in its runtime and in the kernel. Returns what remains.
[[nodiscard]] std::vector<std::string> purge_runtime(const process_config& host, bool images);

} // namespace troupe::actors::runtime
