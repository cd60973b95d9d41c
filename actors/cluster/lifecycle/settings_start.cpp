#include "actors/cluster/lifecycle/settings_start.hpp"
#include "actors/apiserver/context.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/lifecycle/settings_client.hpp"
#include "actors/cluster/settings/discovery.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::milliseconds settings_retry_delay{100};

api::result<void> validate_settings_object(const api::json::object& object, bool is_secret) {
  return stored_settings::validate_object(settings_catalog(), object, is_secret);
}

void read_flags(host_settings& state, const cluster_config& config) {
  std::size_t bytes = 0;
  auto arguments = overriding_flags(config);
  const auto& secret = config.options.get<discovery_options>().given_secret;
  // Other hosts use the secret only to join.
  const bool has_api = config.components().has(component::apiserver);
  if (!has_api || !secret.empty()) arguments.erase(stored_settings::discovery_setting);
  if (has_api && !secret.empty()) {
    state.flags[stored_settings::discovery_setting] = secret;
    state.overrides[stored_settings::discovery_setting] = stored_settings::digest_of(secret);
  }
  state.host_bound = host_bound_flags(config);
  for (const auto& [name, argument] : arguments) {
    auto value = read_setting(name, argument);
    if (value && bytes + value->size() > stored_settings::value_bytes_max)
      value = troupe::failure("the files of this host's flags are too large");
    state.overrides[name] = value ? stored_settings::digest_of(*value) : "";
    if (value) {
      bytes += value->size();
      state.flags[name] = std::move(*value);
    } else {
      state.flag_errors[name] = fmt::format("the cluster cannot store --{}: {}", name, value.error());
    }
  }
}

/// A failure leaves `next` unchanged. The lifecycle then repeats the request, and reports if that fails too.
task<> fetch_at_start(node_context context, const cluster_config& config, stored_settings::local_copy& next) {
  const bool has_copy = next.serial > 0 && next.applied.components.has_all(config.components());
  const auto deadline = context.steady_now() + std::chrono::seconds(has_copy ? 0 : 5);
  auto request = settings_request(config);
  request.is_starting = true;
  for (;;) {
    try {
      const auto response = co_await request_settings(context, config, request);
      if (response && (response->revision > 0 || config.settings_serial > 0))
        next.applied = {response->values, response->components};
      co_return;
    } catch (const command_error& error) {
      if (context.steady_now() >= deadline) {
        spdlog::warn("troupe: settings_not_fetched why=\"{}\"", error.what());
        co_return;
      }
    }
    co_await context.pause(settings_retry_delay);
  }
}

/// The first host starts with its own zone as a stored value, so it needs no restart when the cluster has taken it.
void adopt_host_time_zone(node_host& host, const host_settings& state, stored_settings::local_copy& next) {
  if (state.overrides.contains(stored_settings::time_zone_setting)) return;
  const auto zone = host.time_zone();
  if (!zone)
    spdlog::warn("troupe: time_zone_unknown why=\"{}; CronJobs use UTC until you set time-zone\"",
                 zone.error().message());
  else if (*zone != "UTC")
    next.applied.values[stored_settings::time_zone_setting] = *zone;
}

/// Applies the newest values that fit this host's flags and release.
void apply_usable_settings(cluster_config& config, host_settings& state, stored_settings::local_copy& next) {
  for (;;) {
    auto changed = config;
    const auto usable = next.usable(state.overrides);
    const auto applied = apply_settings(changed, stored_settings::without(usable.values, state.overrides));
    if (applied) {
      config = std::move(changed);
      return state.set_current(usable);
    }
    const auto& error = applied.error().message();
    if (!next.note_failure(state.overrides, error)) throw command_error(error);
  }
}

} // namespace

task<> adopt_settings(node_context context, cluster_config& config, bool is_connected) {
  if (config.minimal_controllers) co_return;
  auto& disk = context.host.disk();
  const auto state = std::make_shared<host_settings>();
  config.options.edit<host_settings_ptr>() = state;
  config.options.edit<apiserver::server_context>().validate_settings = validate_settings_object;
  const bool cluster_has_settings =
      config.settings_serial > 0 || std::ranges::any_of(saved_roster(config.data_dir, disk),
                                                        [](const auto& node) { return node.settings_stamp != 0; });
  read_flags(*state, config);
  load_saved_settings(config, disk, cluster_has_settings);
  auto next = state->copy;
  next.note_start(state->overrides);
  if (next.serial > 0) next.applied = restricted_to(settings_catalog(), next.applied, config.components());
  state->set_current(next.applied);
  // A node may join before the first node has stored its flags.
  const bool is_new = disk.exists(std::filesystem::path(config.data_dir) / initializing_marker);
  if (is_new && config.node_id == 1 && saved_roster(config.data_dir, disk).empty())
    adopt_host_time_zone(context.host, *state, next);
  if (is_connected && (cluster_has_settings || is_new) && !next.trial && next.failure.digest.empty())
    co_await fetch_at_start(context, config, next);
  apply_usable_settings(config, *state, next);
  save_settings(config, context.host, next);
  write_settings_files(config, disk, state->current().values);
  if (!withheld_components(config).has(component::apiserver)) co_return;
  config.options.edit<apiserver::server_context>().lacks_settings = true;
  // The default retention could delete backups.
  config.options.edit<backup::schedule_config>().interval = std::chrono::seconds(0);
}

cluster_config preview_settings(cluster_config config, node_disk& disk, const std::string& scratch_directory) {
  const auto state = std::make_shared<host_settings>();
  config.options.edit<host_settings_ptr>() = state;
  read_flags(*state, config);
  load_saved_settings(config, disk, /*cluster_has_settings=*/true);
  auto data_dir = std::exchange(config.data_dir, scratch_directory);
  apply_usable_settings(config, *state, state->copy);
  if (!scratch_directory.empty()) write_settings_files(config, disk, state->current().values);
  config.data_dir = std::move(data_dir);
  return config;
}

} // namespace troupe::actors::cluster
