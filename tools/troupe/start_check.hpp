#pragma once
#include "actors/cluster/lifecycle/config_check.hpp"
#include "tools/troupe/settings.hpp"

/// Applies `find_config_errors` to the settings of a command. Call `settle_components` first.
namespace troupe::tools {

/// Validates the flags of a node that creates or joins a cluster. It does not require the node's address or runtime,
/// which may appear later in the boot.
[[nodiscard]] error_or<> check_first_start(const start_settings& settings, bool joins);

/// What would go wrong if a running node started again.
struct next_start {
  actors::cluster::cluster_config config{}; ///< Without the stored settings
  std::vector<actors::cluster::config_error> config_errors{};
  /// The host lacks an address, a port or a runtime. A node that starts without them exits or waits.
  std::vector<actors::cluster::config_error> host_errors{};

  /// Fails if the running node must not be stopped.
  [[nodiscard]] error_or<> check() const;
};

/// Changes nothing. `running` is the node's cluster.json. Fails if the settings cannot apply to that node at all.
[[nodiscard]] error_or<next_start> plan_next_start(const start_settings& settings,
                                                   const actors::cluster::cluster_config& running);

/// Loads what the API server of `next_start::config` needs, such as its audit policy. It may create the audit log.
[[nodiscard]] error_or<> check_api_server_inputs(const actors::cluster::cluster_config& config,
                                                 const start_settings& next);
/// Fails if an input file of the node's components, such as an audit policy, is unreadable or invalid.
[[nodiscard]] error_or<> check_input_files(start_settings settings);

} // namespace troupe::tools
