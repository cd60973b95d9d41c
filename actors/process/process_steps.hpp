#pragma once
#include "actors/cluster/lifecycle/lifecycle.hpp"
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/process/admin_kubeconfig.hpp"
#include "actors/process/data_dir_lock.hpp"
#include "storage/engine/disk_reserve.hpp"

namespace troupe::actors::cluster {

/// Adds the steps that refill the disk reserve, release free memory and restart the node for an upgrade.
void add_process_steps(std::vector<named_step>& steps, storage::engine::disk_reserve& reserve);

[[nodiscard]] admin_access admin_access_of(const cluster_config& config, const std::string& authority_pem,
                                           const net::certificates::credential& admin);

/// Repairs the lock file and the kubeconfig, which commands need to reach the node. `lock` must outlive the step.
[[nodiscard]] step_ptr access_repair_step(data_dir_lock& lock);

} // namespace troupe::actors::cluster
