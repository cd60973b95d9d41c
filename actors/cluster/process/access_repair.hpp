#pragma once
#include "actors/cluster/lifecycle/step.hpp"
#include "actors/cluster/process/admin_kubeconfig.hpp"
#include "actors/cluster/process/data_dir_lock.hpp"

namespace troupe::actors::cluster {

[[nodiscard]] admin_access admin_access_of(const cluster_config& config, const std::string& authority_pem,
                                           const net::certificates::credential& admin);

/// Repairs the lock file and the kubeconfig, which commands need to reach the node. `lock` must outlive the step.
[[nodiscard]] step_ptr access_repair_step(data_dir_lock& lock);

} // namespace troupe::actors::cluster
