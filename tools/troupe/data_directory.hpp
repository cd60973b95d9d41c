#pragma once
#include "actors/cluster/assembly/config.hpp"
#include <set>
#include <string>
#include <tl/expected.hpp>

/// The entries of a data directory: their permissions, and their deletion while the node is stopped.
namespace troupe::tools {

/// The default of --backup-dir in the data directory. Backups contain the cluster's keys.
inline constexpr std::string_view scheduled_backups_name = "scheduled-backups";

/// `troupe node reset` leaves this file in place of cluster.json. It holds the node name, because local
/// PersistentVolumes are bound to that name.
inline constexpr const char* reset_marker = "reset-node-name";

/// While this file exists, the node may create the state that it lacks (saved_state.hpp).
inline constexpr const char* initializing_marker = "initializing";

/// Whether the directory has a roster, a node certificate, or a kubeconfig and scheduled backups.
[[nodiscard]] bool has_node_files(const std::string& data_dir);

/// Whether Troupe uses this name in a data directory. Other entries belong to the user and are never changed.
[[nodiscard]] bool is_troupe_entry(const std::string& name);

/// Whether a node was ever started in the directory. A mistyped path must not be emptied.
[[nodiscard]] bool is_data_dir(const std::string& data_dir);

/// One line with the path and size of each local PersistentVolume; empty if there are none.
[[nodiscard]] std::string list_volume_data(const std::string& data_dir);

/// Deletes Troupe's entries, and then the directory if it is empty. Returns the names of the entries that remain.
/// After a failure, the call can be repeated.
[[nodiscard]] tl::expected<std::set<std::string>, std::string> purge_data_dir(const std::string& data_dir,
                                                                              bool keep_directory);

/// Deletes the node's identity, store and pod directories. Volumes, images and files of the user stay.
[[nodiscard]] tl::expected<void, std::string> reset_data_dir(const actors::cluster::cluster_config& config);

/// Deletes what only an API server host may have: the cluster's keys, and the server and admin credentials.
[[nodiscard]] tl::expected<void, std::string> delete_api_credentials(const std::string& data_dir);

/// For the start of every command: files that this process makes are the owner's alone, unless the code that makes them
/// says otherwise.
void keep_files_private() noexcept;

/// Closes a node's directories to other users: what pods hold in Secret volumes and write to their logs, the store, and
/// the state of the runtime. Versions that did not care left them open. Containers do not walk these paths: they see
/// what is mounted. Only the files that tell others of the node stay readable: cluster.json, lock, and certificates.
/// Goes on after a file that cannot be closed, and answers the first of these.
[[nodiscard]] tl::expected<void, std::string> close_directories(const actors::cluster::cluster_config& config);

} // namespace troupe::tools
