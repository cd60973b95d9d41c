#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/settings/catalog.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "policies/cluster/settings/local_copy.hpp"

namespace troupe::actors::cluster {

/// The stored settings of a running process.
class host_settings {
public:
  // The placement actor reads these values, so the two methods are thread-safe.
  [[nodiscard]] stored_settings::host_values current() const { return current_.get(); }
  void set_current(stored_settings::host_values values) { current_.set(std::move(values)); }

  // These are constant after the start.
  stored_settings::value_map flags;       ///< The values of this host's flags, with the contents of files
  stored_settings::value_map overrides;   ///< As in `host_report`
  stored_settings::value_map host_bound;  ///< As in `host_report`
  stored_settings::value_map flag_errors; ///< Says why a flag's file cannot be shared

  // Only the lifecycle uses these.
  stored_settings::local_copy copy;
  std::string damage; ///< Why stored-settings.json could not be used

private:
  reloadable<stored_settings::host_values> current_;
};
/// One of a configuration's options. It is null in a process without stored settings, such as `troupe envtest`.
using host_settings_ptr = std::shared_ptr<host_settings>;

/// The process must have stored settings.
[[nodiscard]] inline host_settings& settings_state(const cluster_config& config) {
  return *config.options.get<host_settings_ptr>();
}

/// Returns the components that must not serve, because the host lacks their settings. The kubelet is never one of
/// them, so that its pods keep running.
[[nodiscard]] component_set withheld_components(const cluster_config& config);
/// Returns the configuration for the components that start and stop without a restart of the process.
[[nodiscard]] cluster_config with_current_settings(cluster_config config, component_set withheld);

} // namespace troupe::actors::cluster
