#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"

/// Chooses the stored settings with which a node starts. Failures throw a `command_error`.
namespace troupe::actors::cluster {

/// Adds the stored settings to the configuration of a node that starts. If `is_connected`, it first requests them.
task<> adopt_settings(node_context context, cluster_config& config, bool is_connected);

/// Returns `config` with this host's copy of the stored settings, and does not affect a running node. The settings that
/// name files point below `scratch_directory`. The files are written there, unless it is empty.
[[nodiscard]] cluster_config preview_settings(cluster_config config, node_disk& disk,
                                              const std::string& scratch_directory = {});

} // namespace troupe::actors::cluster
