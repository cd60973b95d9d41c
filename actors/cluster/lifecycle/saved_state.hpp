#pragma once
#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/store/member/shard_files.hpp"
#include "policies/text/error.hpp"
#include <filesystem>
#include <set>
#include <string>
#include <vector>

/// A node creates state only while it is initializing: at its first start, or when it is given the store. At any
/// other start, missing state was lost. The errors of these functions say what is missing and how to recover.
namespace troupe::actors::cluster {

/// The default of --backup-dir in the data directory. Backups contain the cluster's keys.
inline constexpr std::string_view scheduled_backups_name = "scheduled-backups";

/// `troupe node reset` leaves this file in place of cluster.json. It holds the node name, because local
/// PersistentVolumes are bound to that name.
inline constexpr const char* reset_marker = "reset-node-name";

/// While this file exists, the node may create the state that it lacks.
inline constexpr const char* initializing_marker = "initializing";

/// Whether the directory has a roster, a node certificate, or a kubeconfig and scheduled backups.
[[nodiscard]] bool has_node_files(const std::string& data_dir, node_disk& disk = local_disk());

/// Allows the node to create state. Call it before saving the cluster.json that needs that state.
[[nodiscard]] error_or<> begin_initialization(const std::string& data_dir, node_host& host);

/// Call it when all state exists, and before the node votes or serves. Throws a `command_error`.
void end_initialization(const std::string& data_dir, node_host& host);

/// Checks and repairs a data directory before a start. A join without the store may replace a lost cluster.json,
/// because the cluster recognizes the node by its key.
[[nodiscard]] error_or<> check_saved_state(const std::string& data_dir, bool joins_without_store, node_host& host,
                                           const backup_options& backups = {});

/// Returns the error for a node that cannot start because of `problem`, with the ways to recover.
[[nodiscard]] std::string lost_state_text(const cluster_config& config, const std::string& problem, node_host& host);
/// Returns the other nodes that have the store according to the roster. They can repair this node's replicas.
[[nodiscard]] std::set<std::uint64_t> store_peers(const cluster_config& config, node_disk& disk);

[[nodiscard]] store::store_config store_settings_of(const cluster_config& config, node_disk& disk = local_disk());

/// Returns the identity that remains of a node without a readable cluster.json. The name is empty if it is unknown.
[[nodiscard]] cluster_config remains_of_node(const std::string& data_dir, node_disk& disk = local_disk());

// A node that is removed from its cluster stops, and records that in `<data-dir>/removed.json`.

/// Returns the command that joins the node again with its current components.
[[nodiscard]] std::string rejoin_command(const std::string& data_dir, node_disk& disk = local_disk());
/// Tells the user that the node was removed, and how to join it again.
[[nodiscard]] std::string removed_text(const std::string& data_dir, node_disk& disk = local_disk());

void note_removal(const std::string& data_dir, node_host& host);
/// Returns when the node learned of its removal, in RFC 3339 format, or nothing if it is a member.
[[nodiscard]] std::optional<std::string> noted_removal(const std::string& data_dir, node_disk& disk = local_disk());
/// A removed node is a member again if the cluster was restored from an earlier backup.
void forget_removal(const std::string& data_dir, node_disk& disk);

/// Records the removal and stops the pods. The caller holds the data directory's lock and has stopped the components.
void leave_cluster(const cluster_config& config, node_host& host);

} // namespace troupe::actors::cluster
