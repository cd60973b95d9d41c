#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "policies/cluster/config_rules.hpp"

/// The validation of a node's configuration. A first start, a restart and a change of the stored settings fail with
/// these errors. A later start only prints them, because an upgrade or a reboot must not take a node down.
namespace troupe::actors::cluster {

using policies::cluster::config_error;

/// Without a `disk`, this does not check directories, and so cannot block.
[[nodiscard]] std::vector<config_error> find_config_errors(const cluster_config& config, node_disk* disk);
/// Fails with the errors of `after` that `before` does not have. An existing error must not block other changes.
[[nodiscard]] error_or<> check_config_change(const cluster_config& before, const cluster_config& after,
                                             node_disk& disk);
/// Fails with all messages, unless there are none.
[[nodiscard]] error_or<> require_no_errors(const std::vector<config_error>& errors);

/// Fails if this node cannot apply --etcd-listen.
[[nodiscard]] error_or<> check_etcd_flag(const cluster_config& config);
/// The flag was valid before a component moved away, and must not keep the others from starting.
[[nodiscard]] bool ignores_etcd_flag(const cluster_config& config);

} // namespace troupe::actors::cluster
