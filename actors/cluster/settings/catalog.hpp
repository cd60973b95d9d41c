#pragma once
#include "actors/framework/settings/process_config.hpp"
#include "actors/framework/settings/stored.hpp"
#include "policies/cluster/settings/catalog.hpp"
#include "policies/text/error.hpp"

/// Connects the components' table of settings to the values that the cluster stores.
namespace troupe::actors::cluster {

namespace stored_settings = policies::stored_settings;

[[nodiscard]] const stored_settings::catalog& settings_catalog();

/// Returns what the cluster stores for `--NAME=ARGUMENT`. This reads the file that the argument names, if any.
[[nodiscard]] error_or<std::string> read_setting(const std::string& name, const std::string& argument);
/// Returns the arguments of the flags with which a host overrides stored settings.
[[nodiscard]] stored_settings::value_map overriding_flags(process_config config);
/// Returns the values of the settings in `catalog::host_bound` that differ from their defaults.
[[nodiscard]] stored_settings::value_map host_bound_flags(process_config config);

/// The files that hold stored values, by their path below `settings_directory`. The values must be valid.
[[nodiscard]] stored_settings::value_map settings_files(const stored_settings::value_map& values);
[[nodiscard]] inline std::string settings_directory(const std::string& data_dir) {
  return data_dir + "/stored-settings";
}
/// Replaces the stored values of a configuration. Fails if they cannot be used.
[[nodiscard]] error_or<> apply_settings(process_config& config, const stored_settings::value_map& values);

} // namespace troupe::actors::cluster
