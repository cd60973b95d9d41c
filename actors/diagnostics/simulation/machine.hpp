#pragma once
#include "actors/cluster/lifecycle/start.hpp"
#include "actors/diagnostics/simulation/memory_disk.hpp"
#include "actors/diagnostics/simulation/network.hpp"
#include "actors/diagnostics/simulation/store_disks.hpp"
#include "actors/kubelet/offline/state_disk.hpp"
#include "actors/kubelet/volumes/hollow_volumes.hpp"

namespace troupe::actors::simulation {

/// The true time at which every simulation begins.
inline constexpr api::time_point begin_of_time =
    std::chrono::sys_days(std::chrono::year(2026) / 2 / 1) + std::chrono::minutes(10);

/// The part of a simulated node that outlives its processes.
struct machine {
  std::uint64_t id = 0; ///< Machine 1 creates the cluster. The others join in order, and so get this as their node ID.
  cluster::cluster_config flags{};
  cluster::cluster_config config{}; ///< Of the last start of the components, or else the flags
  bool is_member = false;           ///< It has created or joined the cluster.
  memory_disk files{};
  std::unique_ptr<store_disks> store_files{};
  bool skips_syncs = false;
  network::moment skew{0}; ///< The error of the wall clock
  kubelet::volume_names volumes = std::make_shared<std::set<std::string>>();
  std::shared_ptr<kubelet::state_disk> offline_state = std::make_shared<kubelet::memory_state_disk>();
};

/// Returns the machine as the lifecycle of one process sees it. `uptime` returns the virtual time.
[[nodiscard]] std::unique_ptr<cluster::node_host> node_host_of(machine& hardware, network& wires, process_ptr port,
                                                               const std::function<network::moment()>& uptime);

/// Does what `troupe up` or `troupe node --join TOKEN` does before the components start.
task<cluster::prepared_node> boot(cluster::node_context context, machine& hardware, std::string token);

} // namespace troupe::actors::simulation
