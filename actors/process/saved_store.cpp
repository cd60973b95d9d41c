#include "actors/process/saved_store.hpp"
#include "actors/backup/whole_file.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/process/local_host.hpp"
#include "actors/process/spare_space.hpp"
#include "actors/process/stopped_store.hpp"
#include "actors/process/store_drill.hpp"
#include "actors/store/member/replica_record.hpp"
#include "net/owned/directory.hpp"
#include "policies/backup/interface/backup_schedule.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/store/interface/saved_state.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include "storage/engine/directory.hpp"
#include "storage/files/replace.hpp"
#include <algorithm>
#include <ctime>
#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

namespace troupe::actors::cluster {

namespace {

namespace fs = std::filesystem;
using store::missing_part_of_replica;

std::string first_missing_shard(const cluster_config& config) {
  const auto store = config.data_dir + "/store";
  const auto missing_in = [&](std::uint32_t shard) {
    return missing_part_of_replica(fmt::format("{}-{}", store, shard));
  };
  const auto recorded = store::recorded_replicas(store);
  if (recorded && std::ranges::all_of(*recorded, [&](std::uint32_t shard) { return missing_in(shard).empty(); }))
    return {};
  const auto map =
      open_shard_of(store, config.node_id).and_then([](const auto& files) { return map_in(*files->state); });
  if (!map) return map.error().message();
  const auto nodes = saved_roster(config.data_dir);
  std::set<std::uint32_t> present;
  for (const auto& shard : map->shards) {
    if (shard.id == 0 || shard.in_memory) continue;
    auto missing = missing_in(shard.id);
    if (missing.empty()) present.insert(shard.id);
    if (!policies::cluster::hosts_of(shard, nodes).contains(config.node_id)) continue;
    // Without a record, the node's own map is the evidence: a host creates its replica when it learns of the shard.
    const bool created_before = recorded ? recorded->contains(shard.id) : shard.founder == 0;
    if (policies::cluster::action_for({created_before, missing.empty()}) == policies::cluster::replica_action::reject)
      return missing;
  }
  store::record_replicas(store, present);
  return {};
}

std::string newest_intact_backup(const cluster_config& config) {
  // Without cluster.json, only the default directory is known to hold this node's backups.
  auto directory = config.options.get<backup_options>().directory;
  if (directory.empty() || config.cluster_id.empty()) directory = fs::path(config.data_dir) / scheduled_backups_name;
  policies::cluster::backup_list backups;
  std::set<std::string> lineages;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    const auto name = it->path().filename().string();
    const bool has_identity = !config.cluster_id.empty();
    const policies::cluster::backup_names names(has_identity ? config.cluster_id : name.substr(name.find('-') + 1, 8));
    auto found = names.parse(name);
    if (!found || (has_identity && found->source != config.node_name)) continue;
    lineages.insert(names.prefix() + found->lineage);
    backups.push_back(std::move(*found));
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    spdlog::warn("troupe: backups_not_listed error=\"{}: {}\"", directory, error.message());
    return {};
  }
  // A restored copy can have this node's name, and only the lost store knew which lineage is this node's.
  if (lineages.size() > 1) return fs::path(directory) / "";
  policies::cluster::sort_backups(backups);
  std::ranges::reverse(backups);
  for (const auto& each : backups) {
    auto path = (fs::path(directory) / each.id).string();
    auto source = backup::read_from(path);
    if (source && storage::backup::verify(std::move(*source))) return path;
    spdlog::warn("troupe: backup_damaged name={}", each.id);
  }
  return {};
}

struct stores_on_disk final : node_stores {
  /// An empty directory does not count, because it may be the mount point for a new node's store.
  bool has_replica(const std::string& data_dir) override {
    return std::ranges::any_of(stores_in(data_dir), [](const fs::path& path) {
      return fs::exists(path / "FORMAT") || fs::exists(path / "journal") || fs::exists(path / "state");
    });
  }
  std::string missing_part(const std::string& data_dir) override {
    return missing_part_of_replica(data_dir + "/store");
  }
  std::string missing_shard(const cluster_config& config) override { return first_missing_shard(config); }
  std::string newest_backup(const cluster_config& config) override { return newest_intact_backup(config); }
  void mark_initialized(const std::string& data_dir) override {
    if (fs::exists(data_dir + "/store/FORMAT")) store::record_replicas(data_dir + "/store", {});
  }
  /// The cluster may be restored from a backup before the node gets the store back.
  void set_aside(const std::string& data_dir) override {
    if (const auto aside = set_stores_aside(data_dir, std::time(nullptr)); !aside.empty())
      spdlog::info("troupe: store_set_aside path={}", aside);
  }
  void release_reserve(const std::string& data_dir) override { free_space_for_small_file(data_dir); }
};

} // namespace

node_stores& local_stores() {
  static stores_on_disk stores;
  return stores;
}

store::replica_storages open_saved_store(const cluster_config& config, const store::store_config& store,
                                         std::function<void(store::shard_files&)> on_open) try {
  if (!store.path.empty()) remove_drill_directory(config.data_dir);
  auto storages = store::replica_directories(store.path, std::move(on_open));
  const bool is_new = store.path.empty() || fs::exists(fs::path(config.data_dir) / initializing_marker);
  const bool is_sole = store_peers(config, local_disk()).empty();
  std::set<std::uint32_t> shards{0};
  if (is_sole && !is_new) shards.merge(store::recorded_replicas(store.path).value_or(shards));
  for (const auto shard : shards) {
    // `prepare_start` has rejected a sole node that lacks a replica which it needs.
    if (shard != 0 && !missing_part_of_replica(fmt::format("{}-{}", store.path, shard)).empty()) continue;
    const auto opened = storages(shard)->open(store, is_new || is_sole);
    if (opened || (!is_sole && !is_new && store::is_repairable(opened.error()))) continue;
    const auto problem = fmt::format("cannot open the store in {}{}: {}", store.path,
                                     shard == 0 ? "" : fmt::format("-{}", shard), opened.error().text());
    const bool is_lost = !is_new && store::is_repairable(opened.error());
    throw command_error(is_lost ? lost_state_text(config, problem, local_host()) : problem);
  }
  return storages;
} catch (const fs::filesystem_error& error) {
  throw command_error(error.what());
}

namespace {

/// Leaves out lost+found, which belongs to the file system.
std::vector<fs::path> replica_entries(const fs::path& directory) {
  std::vector<fs::path> names;
  for (const auto& entry : fs::directory_iterator(directory))
    if (entry.path().filename() != "lost+found") names.push_back(entry.path().filename());
  return names;
}

void copy_durably(const fs::path& from, const fs::path& to) {
  if (fs::is_directory(from)) {
    fs::create_directory(to, from);
    for (const auto& name : replica_entries(from))
      copy_durably(from / name, to / name);
  } else {
    fs::copy_file(from, to);
  }
  unwrap(storage::files::sync(to));
}

/// A node does not start with a replica that lacks a valid FORMAT file. That file is copied last and deleted first,
/// so after a crash at least one directory is complete, and an incomplete one is never used.
void move_replica_content(const fs::path& from, const fs::path& to) {
  fs::create_directory(to, from);
  const auto names = replica_entries(from);
  for (const auto& name : names)
    if (name != "FORMAT" && name != "reserve") copy_durably(from / name, to / name);
  unwrap(storage::engine::sync_directory(to));
  if (fs::exists(from / "FORMAT")) copy_durably(from / "FORMAT", to / "FORMAT");
  for (const auto& directory : {to, to.parent_path()})
    unwrap(storage::engine::sync_directory(directory));
  const net::owned::directory source(from);
  unwrap(source.remove("FORMAT"));
  unwrap(storage::engine::sync_directory(from));
  for (const auto& name : names)
    unwrap(source.remove(name.string()));
}

void move_replica(const fs::path& from, const fs::path& to) try {
  unwrap(storage::files::create_directories(to.parent_path(), 0700, storage::files::durability::power_failure));
  // An existing target is empty, and may be a mount point or a link to another disk.
  if (fs::exists(to)) return move_replica_content(from, to);
  const auto moved = storage::files::move(from, to, storage::files::durability::power_failure);
  if (!moved && (moved.error().number == EBUSY || moved.error().number == EXDEV)) return move_replica_content(from, to);
  unwrap(moved);
} catch (const std::runtime_error& error) {
  throw command_error(fmt::format("cannot move {} to {}: {}", from.string(), to.string(), error.what()));
}

bool is_unused_directory(const fs::path& path) try {
  return fs::is_directory(path) && replica_entries(path).empty();
} catch (const fs::filesystem_error& error) {
  throw command_error(fmt::format("cannot read {}: {}", path.string(), error.code().message()));
}

} // namespace

std::vector<std::filesystem::path> stores_in(const std::filesystem::path& data_dir) {
  std::vector<std::filesystem::path> out;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir, error)) {
    const auto name = entry.path().filename().string();
    if ((name == "store" || name.starts_with("store-")) && !is_unused_directory(entry.path()))
      out.push_back(entry.path());
  }
  if (error && error != std::errc::no_such_file_or_directory && error != std::errc::not_a_directory)
    throw command_error(fmt::format("cannot read {}: {}", data_dir.string(), error.message()));
  std::sort(out.rbegin(), out.rend()); // Without "store" there is no cluster, so an interrupted move is harmless.
  return out;
}

void move_stores(const std::filesystem::path& from, const std::filesystem::path& to) {
  for (const auto& each : stores_in(from))
    move_replica(each, to / each.filename());
}

std::string set_stores_aside(const std::filesystem::path& data_dir, std::int64_t now_seconds) {
  if (stores_in(data_dir).empty()) return {};
  const auto name = fmt::format("replaced-{:%Y%m%dT%H%M%SZ}", fmt::gmtime(static_cast<std::time_t>(now_seconds)));
  auto aside = data_dir / name;
  for (int attempt = 2; !stores_in(aside).empty(); ++attempt)
    aside = data_dir / fmt::format("{}-{}", name, attempt);
  move_stores(data_dir, aside);
  return aside.string();
}

} // namespace troupe::actors::cluster
