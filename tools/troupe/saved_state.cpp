#include "tools/troupe/saved_state.hpp"
#include "actors/cluster/link/transport.hpp"
#include "actors/store/member/replica_record.hpp"
#include "net/certificates/files.hpp"
#include "net/owned/directory.hpp"
#include "policies/framework/identity.hpp"
#include "policies/store/interface/saved_state.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include "storage/engine/directory.hpp"
#include "tools/backup/stopped_store.hpp"
#include "tools/options/command_error.hpp"
#include "tools/options/shell_word.hpp"
#include "tools/troupe/data_directory.hpp"
#include "tools/troupe/instance.hpp"
#include "tools/troupe/node_placement.hpp"
#include "tools/troupe/store_directories.hpp"
#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace troupe::tools {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
using actors::cluster::cluster_config;
using actors::store::missing_part_of_replica;
using policies::cluster::component;

bool is_initializing(const fs::path& data_dir) { return fs::exists(data_dir / initializing_marker); }

/// Describes why a file is unusable, or returns an empty string.
template <class Parser> std::string saved_file_problem(const fs::path& file, const Parser& parse) {
  if (!fs::exists(file)) return file.string() + " is missing";
  const auto content = certificates::load(file);
  if (!content) return "cannot " + content.error().message;
  if (content->empty()) return file.string() + " is empty";
  return parse(*content) ? "" : file.string() + " is damaged";
}

/// Certificates that the node issues to itself are not state: `open_pki` replaces them, with a warning.
std::vector<std::string> required_pki_files(const cluster_config& config) {
  if (config.components().has(component::apiserver)) return {"ca.crt", "ca.key", "sa.key"};
  return {"ca.crt", "node.crt", "node.key"};
}

std::string pki_problem(const cluster_config& config) {
  const auto directory = fs::path(config.data_dir) / "pki";
  for (const auto& name : required_pki_files(config)) {
    auto problem = name.ends_with(".crt") ? saved_file_problem(directory / name, certificates::inspect)
                                          : saved_file_problem(directory / name, certificates::key::from_pem);
    if (problem.empty()) continue;
    return name.starts_with("node.") ? problem : problem + " (you can copy it from another API server host)";
  }
  return {};
}

std::string roster_problem(const cluster_config& config) {
  const auto file = config.data_dir + "/roster.json";
  const auto nodes = actors::link::load_nodes(file);
  // Only the first node has an empty roster, until it has registered itself.
  if (nodes && (!nodes->empty() || (config.founder && fs::exists(file)))) return {};
  const auto problem = nodes ? file + (fs::exists(file) ? " is empty" : " is missing") : "cannot read " + nodes.error();
  if (!config.components().has(component::store)) return problem + " (you can copy it from another node)";
  return fmt::format("{} (you can copy it from another node; if this is the cluster's only node, 'troupe store recover "
                     "--yes --data-dir {}' rebuilds it)",
                     problem, shell_word(config.data_dir));
}

std::string first_lost_part(const cluster_config& config) {
  const bool initializing = is_initializing(config.data_dir);
  if (config.components().has(component::store)) {
    auto missing = missing_part_of_replica(config.data_dir + "/store");
    const auto action = policies::cluster::action_for({.created_before = !initializing, .present = missing.empty()});
    if (action == policies::cluster::replica_action::reject) return missing;
  }
  if (initializing && config.founder) return {}; // Other nodes receive their keys and roster when they join.
  if (auto problem = pki_problem(config); !problem.empty()) return problem;
  return config.cluster_id.empty() ? "" : roster_problem(config); // Version 1 of cluster.json came without a roster.
}

/// An empty directory does not count, because it may be the mount point for a new node's store.
bool has_replica(const std::string& data_dir) {
  return std::ranges::any_of(stores_in(data_dir), [](const fs::path& path) {
    return fs::exists(path / "FORMAT") || fs::exists(path / "journal") || fs::exists(path / "state");
  });
}

std::string lost_state_text(const cluster_config& config, const std::string& problem) {
  const auto directory = shell_word(config.data_dir);
  auto out = fmt::format("this node cannot start, because it has lost part of its state: {}\n"
                         "- If the current data was moved or its disk is not mounted, put it back and start again.\n"
                         "- If the cluster is running on other nodes, run 'troupe node remove {}' there. Then run "
                         "'troupe node reset --data-dir {}' here, and join again.",
                         problem, config.node_name.empty() ? "NAME" : config.node_name, directory);
  if (config.control_plane)
    out += fmt::format("\n- If no other node has the store, run 'troupe store snapshot restore FILE --replace "
                       "--data-dir {}'. By default, backups are in {}/{}.",
                       directory, config.data_dir, scheduled_backups_name);
  return out;
}

} // namespace

tl::expected<void, std::string> begin_initialization(const std::string& data_dir) try {
  unwrap(certificates::save_private(fs::path(data_dir) / initializing_marker, ""));
  unwrap(storage::engine::sync_directory(data_dir));
  return {};
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

void end_initialization(const std::string& data_dir) try {
  if (!is_initializing(data_dir)) return;
  if (const auto roster = data_dir + "/roster.json"; !fs::exists(roster)) unwrap(actors::link::save_nodes(roster, {}));
  if (fs::exists(data_dir + "/store/FORMAT")) actors::store::record_replicas(data_dir + "/store", {});
  for (const auto& directory : {data_dir + "/pki", data_dir})
    unwrap(storage::engine::sync_directory(directory));
  unwrap(net::owned::directory(data_dir).remove(initializing_marker));
  unwrap(storage::engine::sync_directory(data_dir));
} catch (const std::runtime_error& error) {
  throw command_error(error.what());
}

tl::expected<void, std::string> check_saved_state(const std::string& data_dir, bool joins_without_store) try {
  // The start reports these two cases when it creates or locks the directory.
  if (::access(data_dir.c_str(), W_OK) != 0 || running_in(data_dir)) return {};
  const auto file = data_dir + "/cluster.json";
  if (!fs::exists(file)) {
    const bool was_member = has_node_files(data_dir) && !is_initializing(data_dir) && !joins_without_store;
    if (!was_member && !has_replica(data_dir)) return {};
    return tl::make_unexpected(lost_state_text(remains_of_node(data_dir), file + " is missing"));
  }
  const auto config = load_instance(data_dir);
  if (!config && is_from_newer_release(data_dir)) return tl::make_unexpected(config.error());
  if (!config) return tl::make_unexpected(lost_state_text(remains_of_node(data_dir), config.error()));
  if (const auto lost = first_lost_part(*config); !lost.empty())
    return tl::make_unexpected(lost_state_text(*config, lost));
  return {};
} catch (const std::runtime_error& error) {
  return tl::make_unexpected(error.what());
}

tl::expected<void, std::string> check_saved_shards(const cluster_config& config) try {
  if (!config.components().has(component::store) || is_initializing(config.data_dir)) return {};
  const auto store = config.data_dir + "/store";
  const auto missing_in = [&](std::uint32_t shard) {
    return missing_part_of_replica(fmt::format("{}-{}", store, shard));
  };
  const auto recorded = actors::store::recorded_replicas(store);
  if (recorded && std::ranges::all_of(*recorded, [&](std::uint32_t shard) { return missing_in(shard).empty(); }))
    return {};
  const auto map = backup::open_shard_of(store, config.node_id).and_then([](const auto& files) {
    return backup::map_in(*files->state);
  });
  if (!map) return tl::make_unexpected(map.error());
  const auto nodes = saved_roster(config.data_dir);
  std::set<std::uint32_t> present;
  for (const auto& shard : map->shards) {
    if (shard.id == 0 || shard.in_memory) continue;
    const auto missing = missing_in(shard.id);
    if (missing.empty()) present.insert(shard.id);
    if (!policies::cluster::hosts_of(shard, nodes).contains(config.node_id)) continue;
    // Without a record, the node's own map is the evidence: a host creates its replica when it learns of the shard.
    const bool created_before = recorded ? recorded->contains(shard.id) : shard.founder == 0;
    if (policies::cluster::action_for({created_before, missing.empty()}) == policies::cluster::replica_action::reject)
      return tl::make_unexpected(lost_state_text(config, missing));
  }
  actors::store::record_replicas(store, present);
  return {};
} catch (const std::runtime_error& error) {
  return tl::make_unexpected(error.what());
}

tl::expected<void, std::string> check_store_is_current(const cluster_config& config) try {
  const auto store = config.data_dir + "/store";
  if (!actors::store::is_marked_outdated(store)) return {};
  return tl::make_unexpected(lost_state_text(config, missing_part_of_replica(store)));
} catch (const std::runtime_error& error) {
  return tl::make_unexpected(error.what());
}

state_monitor::state_monitor(cluster_config config) : config_(std::move(config)) {
  static_cast<void>(lost_part()); // This records the open replicas. The next call reports any loss.
}

std::string state_monitor::check_replica(const std::string& path) {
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

std::string state_monitor::lost_replica() {
  if (!config_.components().has(component::store)) return {};
  const auto store = config_.data_dir + "/store";
  auto lost = check_replica(store);
  if (lost.empty() && !locks_.contains(store)) lost = missing_part_of_replica(store);
  for (const auto shard : actors::store::recorded_replicas(store).value_or(std::set<std::uint32_t>()))
    if (lost.empty()) lost = check_replica(fmt::format("{}-{}", store, shard));
  return lost;
}

std::string state_monitor::lost_part() try {
  if (auto lost = lost_replica(); !lost.empty()) return lost;
  std::error_code error; // A failure gives a different time, so the checks below run and name the cause.
  const auto instance = config_.data_dir + "/cluster.json";
  std::vector modified{fs::last_write_time(instance, error)};
  for (const auto& name : required_pki_files(config_))
    modified.push_back(fs::last_write_time(config_.data_dir + "/pki/" + name, error));
  if (modified == intact_at_) return {};
  auto problem = saved_file_problem(instance, [&](const auto&) { return load_instance(config_.data_dir); });
  if (problem.empty()) problem = pki_problem(config_);
  if (problem.empty()) intact_at_ = std::move(modified);
  return problem;
} catch (const std::runtime_error& error) {
  return error.what();
}

actors::store::store_config store_settings_of(const cluster_config& config) {
  auto store = config.options.get<actors::store::store_config>();
  if (config.sync) store.path = config.data_dir + "/store";
  store.self = config.node_id;
  // A founder that gets the store back must join the existing group, not start a second one.
  const auto is_peer = [&](const auto& n) { return n.id != config.node_id && n.has(component::store); };
  store.join = !config.founder || std::ranges::any_of(saved_roster(config.data_dir), is_peer);
  store.patience = std::chrono::seconds(2);
  return store;
}

std::shared_ptr<actors::store::shard_files> open_saved_store(const cluster_config& config,
                                                             const actors::store::store_config& store) {
  using storage::engine::errc;
  auto opened = actors::store::open_shard(store);
  if (opened) return std::move(*opened);
  const auto problem = fmt::format("cannot open the store in {}: {}", store.path, opened.error().text());
  const bool is_lost = opened.error().code == errc::damaged || opened.error().code == errc::missing;
  throw command_error(is_lost ? lost_state_text(config, problem) : problem);
}

cluster_config remains_of_node(const std::string& data_dir) {
  cluster_config config;
  config.data_dir = data_dir;
  config.node_name.clear();
  const auto facts = certificates::load(data_dir + "/pki/node.crt").and_then(certificates::inspect);
  if (!facts) return config;
  if (const auto node = policies::cluster::identity_of({facts->common_name, facts->organizations, facts->dns_names})) {
    config.node_name = node->name;
    config.control_plane = node->control_plane;
  }
  return config;
}

} // namespace troupe::tools
