#include "actors/cluster/lifecycle/saved_state.hpp"
#include "actors/cluster/lifecycle/file_repair.hpp"
#include "actors/cluster/lifecycle/instance.hpp"
#include "actors/cluster/lifecycle/node_placement.hpp"
#include "actors/cluster/link/transport.hpp"
#include "policies/api/json.hpp"
#include "policies/api/time.hpp"
#include "policies/cluster/join/placement_fields.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/framework/identity.hpp"
#include "policies/store/interface/saved_state.hpp"
#include "policies/text/encoding.hpp"
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

namespace {

namespace certificates = net::certificates;
namespace fs = std::filesystem;
using policies::cluster::component;

bool is_initializing(const fs::path& data_dir, node_disk& disk) { return disk.exists(data_dir / initializing_marker); }

std::string first_lost_part(const cluster_config& config, node_host& host) {
  auto& disk = host.disk();
  const bool initializing = is_initializing(config.data_dir, disk);
  if (config.components().has(component::store) && store_peers(config, disk).empty()) {
    auto missing = host.stores().missing_part(config.data_dir);
    const auto action = policies::cluster::action_for({.created_before = !initializing, .present = missing.empty()});
    if (action == policies::cluster::replica_action::reject) return missing;
  }
  return {};
}

} // namespace

error_or<> begin_initialization(const std::string& data_dir, node_host& host) try {
  auto& disk = host.disk();
  unwrap(disk.save_private(fs::path(data_dir) / initializing_marker, ""));
  return {};
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

void end_initialization(const std::string& data_dir, node_host& host) try {
  auto& disk = host.disk();
  if (!is_initializing(data_dir, disk)) return;
  if (const auto roster = data_dir + "/roster.json"; !disk.exists(roster)) unwrap(link::save_nodes(roster, {}, disk));
  host.stores().mark_initialized(data_dir);
  unwrap(disk.remove(fs::path(data_dir) / initializing_marker));
} catch (const std::runtime_error& error) {
  throw command_error(error.what());
}

error_or<> check_saved_state(const std::string& data_dir, bool joins_without_store, node_host& host,
                             const backup_options& backups) try {
  const auto with_backups = [&](cluster_config node) {
    if (!backups.directory.empty()) node.options.edit<backup_options>() = backups;
    return node;
  };
  const auto lost_state = [&](const cluster_config& node, const std::string& problem) {
    return lost_state_text(with_backups(node), problem, host);
  };
  auto& disk = host.disk();
  // The start reports these two cases when it creates or locks the directory.
  if (host.is_unavailable(data_dir)) return {};
  host.guarded_files().release();
  if (has_node_files(data_dir, disk) && !is_initializing(data_dir, disk)) repair_instance_file(data_dir, host);
  const auto file = data_dir + "/cluster.json";
  if (!disk.exists(file)) {
    const bool was_member = has_node_files(data_dir, disk) && !is_initializing(data_dir, disk) && !joins_without_store;
    if (!was_member && !host.stores().has_replica(data_dir)) return {};
    return tl::make_unexpected(lost_state(remains_of_node(data_dir, disk), file + " is missing"));
  }
  const auto config = load_instance(data_dir, disk);
  if (!config && is_from_newer_release(data_dir, disk)) return tl::make_unexpected(config.error());
  if (!config) return tl::make_unexpected(lost_state(remains_of_node(data_dir, disk), config.error().message()));
  // Other nodes receive their keys and roster when they join.
  if (!is_initializing(data_dir, disk) || !config->founder) repair_identity_files(with_backups(*config), host);
  if (const auto lost = first_lost_part(*config, host); !lost.empty())
    return tl::make_unexpected(lost_state(*config, lost));
  return {};
} catch (const std::runtime_error& error) {
  return tl::make_unexpected(error.what());
}

std::set<std::uint64_t> store_peers(const cluster_config& config, node_disk& disk) {
  std::set<std::uint64_t> out;
  for (const auto& node : saved_roster(config.data_dir, disk))
    if (node.id != config.node_id && node.has(component::store)) out.insert(node.id);
  return out;
}

store::store_config store_settings_of(const cluster_config& config, node_disk& disk) {
  auto store = config.options.get<store::store_config>();
  if (config.sync) store.path = config.data_dir + "/store";
  store.self = config.node_id;
  // A founder that gets the store back must join the existing group, not start a second one.
  store.join = !config.founder || !store_peers(config, disk).empty();
  store.patience = std::chrono::seconds(2);
  return store;
}

cluster_config remains_of_node(const std::string& data_dir, node_disk& disk) {
  cluster_config config;
  config.data_dir = data_dir;
  config.node_name.clear();
  const auto facts = disk.load(data_dir + "/pki/node.crt").and_then(certificates::inspect);
  if (!facts) return config;
  if (const auto node = policies::cluster::identity_of({facts->common_name, facts->organizations, facts->dns_names})) {
    config.node_name = node->name;
    config.control_plane = node->control_plane;
  }
  return config;
}

std::string lost_state_text(const cluster_config& config, const std::string& problem, node_host& host) {
  const auto directory = text::shell_word(config.data_dir);
  const auto backup = config.control_plane ? host.stores().newest_backup(config) : "";
  const bool has_lineages = backup.ends_with('/');
  const auto from = backup.empty() ? "FILE" : text::shell_word(backup);
  const auto* command = has_lineages ? "backup restore --from" : "store snapshot restore";
  const auto restore = fmt::format("troupe {} {} --replace --data-dir {}", command, from, directory);
  const auto* purpose = has_lineages ? "list the backup lineages and choose one" : "return to the newest intact backup";
  auto out = fmt::format("this node cannot start, because it has lost part of its state: {}\n"
                         "- If the current data was moved or its disk is not mounted, put it back and start again.",
                         problem);
  if (!backup.empty() && !saved_roster(config.data_dir, host.disk()).empty() &&
      store_peers(config, host.disk()).empty())
    return out + fmt::format("\n- Otherwise, run '{}' to {}.", restore, purpose);
  out += fmt::format("\n- If the cluster is running on other nodes, run 'troupe node remove {}' there. Then run "
                     "'troupe node reset --data-dir {}' here, and join again.",
                     config.node_name.empty() ? "NAME" : config.node_name, directory);
  if (config.control_plane) out += fmt::format("\n- If no other node has the store, run '{}'.", restore);
  if (config.control_plane && backup.empty())
    out += fmt::format(" No intact scheduled backup was found. By default, backups are in {}/{}.", config.data_dir,
                       scheduled_backups_name);
  return out;
}

bool has_node_files(const std::string& data_dir, node_disk& disk) {
  const auto has = [&](std::string_view name) { return disk.exists(fs::path(data_dir) / name); };
  return has("pki/node.crt") || has("roster.json") || (has("kubeconfig") && has(scheduled_backups_name));
}

namespace {

namespace json = api::json;

std::filesystem::path file_in(const std::string& data_dir) { return std::filesystem::path(data_dir) / "removed.json"; }

} // namespace

std::string rejoin_command(const std::string& data_dir, node_disk& disk) {
  std::string roles;
  if (const auto node = load_instance(data_dir, disk);
      node && node->components() != policies::cluster::worker_components)
    roles = " " + policies::joining::placement_flag(node->components());
  return fmt::format("troupe join TOKEN{} --data-dir {}", roles, text::shell_word(data_dir));
}

std::string removed_text(const std::string& data_dir, node_disk& disk) {
  return fmt::format("this node was removed from the cluster; to join it again, run 'troupe node reset --data-dir {}' "
                     "and then '{}'",
                     text::shell_word(data_dir), rejoin_command(data_dir, disk));
}

void note_removal(const std::string& data_dir, node_host& host) {
  if (noted_removal(data_dir, host.disk())) return;
  const json::object document{{"noted", api::format_time(std::chrono::time_point_cast<api::duration>(host.now()))}};
  if (const auto saved = host.disk().save_public(file_in(data_dir), json::serialize(document) + "\n"); !saved)
    spdlog::warn("troupe: removal_not_noted why=\"{}\"", saved.error().message());
}

std::optional<std::string> noted_removal(const std::string& data_dir, node_disk& disk) {
  if (!disk.stamp(file_in(data_dir))) return std::nullopt;
  boost::system::error_code error;
  const auto document = json::parse(disk.load(file_in(data_dir)).value_or(""), error);
  return error ? std::string() : std::string(api::string_at(document, {"noted"}));
}

void forget_removal(const std::string& data_dir, node_disk& disk) {
  if (const auto removed = disk.remove(file_in(data_dir)); !removed)
    spdlog::warn("troupe: removal_not_cleared why=\"{}\"", removed.error().message());
}

void leave_cluster(const cluster_config& config, node_host& host) {
  note_removal(config.data_dir, host);
  spdlog::error("troupe: removed node={} name={} why=\"this node was removed from the cluster\"", config.node_id,
                config.node_name);
  host.remove_pods(config, /*gracefully=*/false);
}

} // namespace troupe::actors::cluster
