#include "actors/cluster/lifecycle/saved_settings.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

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

void load_saved_settings(const cluster_config& config, node_disk& disk, bool cluster_has_settings) {
  auto& state = settings_state(config);
  const auto file = settings_file(config);
  if (config.settings_serial == 0 && !disk.exists(file)) {
    // No placement equals this set, so the cluster's first values are saved even if they are empty.
    constexpr auto all = policies::cluster::placeable_components | policies::cluster::replaceable_components;
    state.copy.applied.components = cluster_has_settings ? config.flags_only : all;
    return;
  }
  const auto content = disk.load(file);
  if (!content)
    state.damage = content.error().message();
  else if (auto copy = stored_settings::decode_local_copy(*content, config.cluster_id, config.settings_serial))
    state.copy = std::move(*copy);
  else
    state.damage = fmt::format("cannot use {}: {}", file, copy.error());
}

void save_settings(cluster_config& config, node_host& host, stored_settings::local_copy next) {
  auto& state = settings_state(config);
  next.cluster_id = state.copy.cluster_id;
  next.serial = state.copy.serial;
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

bool repair_saved_settings(const cluster_config& config, node_disk& disk) {
  const auto& state = settings_state(config);
  const auto file = settings_file(config), content = encode(state.copy);
  const bool is_damaged = disk.load(file).value_or("") != content;
  if (is_damaged) unwrap(disk.save_private(file, content));
  return write_settings_files(config, disk, state.current().values) || is_damaged;
}

void record_orderly_stop(const cluster_config& config, node_disk& disk) {
  const auto& state = config.options.get<host_settings_ptr>();
  if (!state || !state->copy.trial || state->copy.trial_starts == 0) return;
  // The trial may have been reverted just before.
  if (disk.load(settings_file(config)).value_or("") != encode(state->copy)) return;
  auto next = state->copy;
  --next.trial_starts;
  if (const auto saved = disk.save_private(settings_file(config), encode(next)); !saved)
    spdlog::warn("troupe: stop_not_recorded error={:?}", saved.error().message());
}

bool revert_settings(const cluster_config& config, node_host& host, const std::string& cause) {
  const auto& state = config.options.get<host_settings_ptr>();
  if (!state) return false;
  auto next = state->copy;
  // A valid time zone cannot be the cause, so a start without it would only hide the error.
  const auto used = stored_settings::without(next.usable(state->overrides).values, state->overrides);
  if (!next.trial && used.size() == 1 && used.contains(stored_settings::time_zone_setting)) return false;
  const bool restarts = next.note_failure(state->overrides, cause);
  if (next == state->copy) return false;
  const auto saved = host.disk().save_private(settings_file(config), encode(next));
  if (!saved) spdlog::error("troupe: settings_not_reverted why=\"{}\"", saved.error().message());
  if (saved && restarts) spdlog::warn("troupe: settings_reverted why=\"{}\"", cause);
  return saved && restarts;
}

} // namespace troupe::actors::cluster
