#include "actors/cluster/settings/host_settings.hpp"
#include "policies/framework/invariant.hpp"

namespace troupe::actors::cluster {

component_set withheld_components(const cluster_config& config) {
  const auto& state = config.options.get<host_settings_ptr>();
  if (!state) return {};
  return (config.running() & settings_catalog().configurable()) - state->current().components -
         component_set{component::kubelet};
}

cluster_config with_current_settings(cluster_config config, component_set withheld) {
  const auto* state = config.options.get<host_settings_ptr>().get();
  if (!state) return config;
  const auto applied = apply_settings(config, stored_settings::without(state->current().values, state->overrides));
  invariant(applied.has_value(), "settings are checked before they become current");
  if (!withheld.empty()) config.place(config.components() - (withheld - policies::cluster::process_components));
  return config;
}

} // namespace troupe::actors::cluster
