#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/apiserver/context.hpp"
#include "actors/cluster/backup/schedule.hpp"
#include "actors/cluster/lifecycle/check_in.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "policies/api/documents/document.hpp"
#include <algorithm>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

constexpr std::chrono::milliseconds settings_request_timeout{1500}, settings_retry_delay{100};

host_settings& settings_state(const cluster_config& config) { return *config.options.get<host_settings_ptr>(); }

api::result<void> validate_settings_object(const api::json::object& object, bool is_secret) {
  return stored_settings::validate_object(settings_catalog(), object, is_secret);
}

void read_flags(host_settings& state, const cluster_config& config) {
  std::size_t bytes = 0;
  for (const auto& [name, argument] : overriding_flags(config)) {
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

void load_settings(host_settings& state, const cluster_config& config, node_disk& disk, bool cluster_has_settings) {
  const auto file = settings_file(config);
  if (config.settings_serial == 0 && !disk.exists(file)) {
    // No placement equals this set, so the cluster's first values are saved even if they are empty.
    constexpr auto all = policies::cluster::placeable_components | policies::cluster::replaceable_components;
    state.copy.applied.components = cluster_has_settings ? config.flags_only : all;
    return;
  }
  const auto content = disk.load(file);
  if (!content)
    state.damage = content.error().message;
  else if (auto copy = stored_settings::decode_local_copy(*content, config.cluster_id, config.settings_serial))
    state.copy = std::move(*copy);
  else
    state.damage = fmt::format("cannot use {}: {}", file, copy.error());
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

/// Applies the newest values that fit this host's flags and release.
void apply_usable_settings(cluster_config& config, host_settings& state, stored_settings::local_copy& next) {
  for (;;) {
    auto changed = config;
    const auto usable = next.usable(state.overrides);
    auto error = apply_settings(changed, stored_settings::without(usable.values, state.overrides));
    if (error.empty()) {
      config = std::move(changed);
      return state.set_current(usable);
    }
    if (!next.note_failure(state.overrides, error)) throw command_error(error);
  }
}

bool remove_other_files(node_disk& disk, const std::filesystem::path& root, const std::string& prefix,
                        const stored_settings::value_map& files) {
  const auto directory = (root / prefix).parent_path();
  bool changed = false;
  for (const auto& name : unwrap(disk.list(directory))) {
    const auto below = fmt::format("{}{}/", prefix, name);
    if (const auto first = files.lower_bound(below); first != files.end() && first->first.starts_with(below)) {
      changed |= remove_other_files(disk, root, below, files);
    } else if (!files.contains(prefix + name)) {
      unwrap(disk.remove(directory / name));
      changed = true;
    }
  }
  return changed;
}

} // namespace

bool write_settings_files(const cluster_config& config, node_disk& disk, const stored_settings::value_map& values) {
  const std::filesystem::path root = settings_directory(config.data_dir);
  if (values.empty() && !disk.exists(root)) return false;
  const auto files = settings_files(stored_settings::without(values, settings_state(config).overrides));
  bool changed = disk.exists(root) && remove_other_files(disk, root, "", files);
  for (const auto& [path, content] : files) {
    if (const auto found = disk.load(root / path); found && *found == content) continue;
    unwrap(disk.create_directory((root / path).parent_path()));
    unwrap(disk.save_private(root / path, content));
    changed = true;
  }
  return changed;
}

void save_settings(cluster_config& config, node_host& host, stored_settings::local_copy next) {
  auto& state = settings_state(config);
  if (next != state.copy) {
    next.cluster_id = config.cluster_id;
    next.serial = std::max(next.serial, config.settings_serial) + 1;
    unwrap(host.disk().save_private(settings_file(config), encode(next)));
    state.copy = std::move(next);
  }
  const auto flags_only = config.flags_only & config.components();
  if (state.copy.serial <= config.settings_serial && flags_only == config.flags_only) return;
  auto updated = config;
  updated.settings_serial = std::max(state.copy.serial, config.settings_serial);
  updated.flags_only = flags_only;
  unwrap(save_instance(updated, host));
  config.settings_serial = updated.settings_serial;
  config.flags_only = flags_only;
}

stored_settings::sync_request settings_request(const cluster_config& config) {
  const auto& state = settings_state(config);
  const auto running = stored_settings::digest_of(stored_settings::without(state.current().values, state.overrides));
  return {.report = {running, state.overrides, config.flags_only & config.components(), state.failure},
          .flags = state.flags,
          .is_degraded = withheld_components(config).has(component::apiserver)};
}

task<std::optional<stored_settings::sync_response>> request_settings(node_context context, const cluster_config& config,
                                                                     stored_settings::sync_request request) {
  auto& disk = context.host.disk();
  const auto servers = api_servers(config, !request.is_starting, disk);
  cluster_request message{{},
                          unwrap(trust_of(config, disk)),
                          "POST",
                          "settings/sync",
                          api::json::serialize(to_json(request)),
                          settings_request_timeout};
  std::string error = servers.empty() ? "no API server is known" : "";
  for (const auto& server : servers) {
    message.server = server;
    const auto response = co_await context.send(message);
    if (response && response->ok())
      co_return unwrap(policies::documents::read_object(response->body).and_then(stored_settings::read_sync_response));
    if (!response || response->code != 404)
      error = fmt::format("{}: {}", to_text(server), response ? response->message() : response.error().message());
  }
  if (!error.empty()) throw command_error(error);
  co_return std::nullopt;
}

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
  load_settings(*state, config, disk, cluster_has_settings);
  auto next = state->copy;
  next.note_start(state->overrides);
  if (next.serial > 0) next.applied = restricted_to(settings_catalog(), next.applied, config.components());
  state->set_current(next.applied);
  // A node may join before the first node has stored its flags.
  const bool is_new = disk.exists(std::filesystem::path(config.data_dir) / initializing_marker);
  if (is_connected && (cluster_has_settings || is_new) && !next.trial && next.failure.digest.empty())
    co_await fetch_at_start(context, config, next);
  apply_usable_settings(config, *state, next);
  state->failure = next.failure;
  save_settings(config, context.host, next);
  write_settings_files(config, disk, state->current().values);
  if (!withheld_components(config).has(component::apiserver)) co_return;
  config.options.edit<apiserver::server_context>().lacks_settings = true;
  // The default retention could delete backups.
  config.options.edit<backup::schedule_config>().interval = std::chrono::seconds(0);
}

bool revert_settings(const cluster_config& config, node_host& host, const std::string& cause) {
  const auto& state = config.options.get<host_settings_ptr>();
  if (!state) return false;
  auto next = state->copy;
  const bool restarts = next.note_failure(state->overrides, cause);
  if (next == state->copy) return false;
  const auto saved = host.disk().save_private(settings_file(config), encode(next));
  if (!saved) spdlog::error("troupe: settings_not_reverted why=\"{}\"", saved.error().message);
  if (saved && restarts) spdlog::warn("troupe: settings_reverted why=\"{}\"", cause);
  return saved && restarts;
}

} // namespace troupe::actors::cluster
