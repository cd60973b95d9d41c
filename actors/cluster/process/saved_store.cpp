#include "actors/cluster/process/saved_store.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/process/stopped_store.hpp"
#include "actors/cluster/process/store_directories.hpp"
#include "actors/store/member/replica_record.hpp"
#include "policies/store/interface/saved_state.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include "storage/engine/disk_reserve.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <sys/stat.h>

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
  if (!map) throw command_error(map.error());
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

class replica_monitor {
public:
  explicit replica_monitor(cluster_config config) : config_(std::move(config)) {}
  std::string operator()();

private:
  std::string check_replica(const std::string& path);

  cluster_config config_;
  /// The device and inode of the lock file of each replica that this process has seen complete.
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> locks_;
};

std::string replica_monitor::check_replica(const std::string& path) {
  const auto file_id = [](const std::string& file) {
    struct stat status{};
    using id = std::pair<std::uint64_t, std::uint64_t>;
    return ::stat(file.c_str(), &status) == 0 ? id(status.st_dev, status.st_ino) : id();
  };
  const auto missing = missing_part_of_replica(path);
  const auto lock = file_id(path + "/lock");
  if (missing.empty() && locks_.try_emplace(path, lock).first->second == lock) return {};
  if (!locks_.contains(path)) return {};
  for (const auto& descriptor : fs::directory_iterator("/proc/self/fd"))
    if (file_id(descriptor.path()) == locks_.at(path))
      return missing.empty() ? path + " was replaced, so new writes do not reach it" : missing;
  locks_.erase(path); // The replica is closed, because its shard has moved to other nodes.
  return {};
}

std::string replica_monitor::operator()() {
  if (!config_.components().has(component::store)) return {};
  const auto store = config_.data_dir + "/store";
  auto lost = check_replica(store);
  if (lost.empty() && !locks_.contains(store)) lost = missing_part_of_replica(store);
  for (const auto shard : store::recorded_replicas(store).value_or(std::set<std::uint32_t>()))
    if (lost.empty()) lost = check_replica(fmt::format("{}-{}", store, shard));
  return lost;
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
  std::function<std::string()> monitor(const cluster_config& config) override { return replica_monitor(config); }
  void mark_initialized(const std::string& data_dir) override {
    if (fs::exists(data_dir + "/store/FORMAT")) store::record_replicas(data_dir + "/store", {});
  }
  void set_aside(const std::string& data_dir) override { set_released_stores_aside(data_dir); }
  void release_reserve(const std::string& data_dir) override {
    constexpr std::uint64_t file_bytes_max = 64 << 10;
    std::optional<storage::engine::disk_reserve> reserve;
    if (!storage::engine::has_disk_reserve()) reserve.emplace(data_dir + "/store");
    storage::engine::release_from_reserve(file_bytes_max);
  }
};

} // namespace

node_stores& local_stores() {
  static stores_on_disk stores;
  return stores;
}

tl::expected<void, std::string> check_store_is_current(const cluster_config& config) try {
  const auto store = config.data_dir + "/store";
  if (!store::is_marked_outdated(store)) return {};
  return tl::make_unexpected(lost_state_text(config, missing_part_of_replica(store)));
} catch (const std::runtime_error& error) {
  return tl::make_unexpected(error.what());
}

std::shared_ptr<store::shard_files> open_saved_store(const cluster_config& config, const store::store_config& store) {
  using storage::engine::errc;
  auto opened = store::open_shard(store);
  if (opened) return std::move(*opened);
  const auto problem = fmt::format("cannot open the store in {}: {}", store.path, opened.error().text());
  const bool is_lost = opened.error().code == errc::damaged || opened.error().code == errc::missing;
  throw command_error(is_lost ? lost_state_text(config, problem) : problem);
}

} // namespace troupe::actors::cluster
