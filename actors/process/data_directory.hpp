#pragma once
#include "actors/cluster/assembly/config.hpp"
#include "actors/cluster/lifecycle/saved_state.hpp"
#include "policies/text/error.hpp"
#include <set>
#include <string>

/// The entries of a data directory: their permissions, and their deletion while the node is stopped.
namespace troupe::actors::cluster {

/// Has the command of the last start. With this prefix, a purge by an older release deletes it too.
inline constexpr const char* start_command_file = "cluster.json.command";

/// Whether Troupe uses this name in a data directory. Other entries belong to the user and are never changed.
[[nodiscard]] bool is_troupe_entry(const std::string& name);

/// Whether a node was ever started in the directory. A mistyped path must not be emptied.
[[nodiscard]] bool is_data_dir(const std::string& data_dir);

/// One line with the path and size of each local PersistentVolume; empty if there are none.
[[nodiscard]] std::string list_volume_data(const std::string& data_dir);

/// Deletes Troupe's entries, and then the directory if it is empty. Returns the names of the entries that remain.
/// After a failure, the call can be repeated.
[[nodiscard]] error_or<std::set<std::string>> purge_data_dir(const std::string& data_dir, bool keep_directory);

/// Deletes the node's identity, store and pod directories. Volumes, images and files of the user stay.
[[nodiscard]] error_or<> reset_data_dir(const cluster_config& config);

/// Deletes the kubeconfig and the scheduled backups of a former API server host. Call it before deleting its keys.
[[nodiscard]] error_or<> delete_admin_files(const std::string& data_dir);

/// Sets the umask so that new files are private by default. Every command calls this first.
/// Returns the umask that the process was started with.
unsigned keep_files_private() noexcept;

/// Removes the permissions of other users, which older releases granted. Only cluster.json, the lock and the
/// certificates stay readable. It continues after an error, and returns the first one.
[[nodiscard]] error_or<> close_directories(const cluster_config& config);

} // namespace troupe::actors::cluster
