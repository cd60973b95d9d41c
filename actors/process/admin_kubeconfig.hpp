#pragma once
#include "policies/api/json.hpp"
#include "policies/text/error.hpp"
#include <string>

/// Adds a cluster's admin credentials to kubeconfig files and removes them, without touching other entries.
namespace troupe::actors::cluster {

struct admin_access {
  std::string cluster_id, server_url;
  std::string authority_pem, certificate_pem, key_pem;
  std::string vip_url{}; ///< If set, a second context with the suffix "-vip" uses this address.
  std::string preferred_name = "troupe";
};

struct merged_context {
  std::string name;
  bool is_current = true;
};

/// Adds or updates the cluster, user and context. They have the preferred name, followed by the start of the cluster ID
/// if another cluster has that name. A new context becomes the current one; a restart does not switch contexts.
merged_context merge_admin(api::json::object& kubeconfig, const admin_access& admin);
/// Removes what `merge_admin` added for the cluster with this CA.
void remove_admin(api::json::object& kubeconfig, const std::string& cluster_id, const std::string& authority_pem,
                  const std::string& preferred_name = "troupe");

/// Updates <data-dir>/kubeconfig and, unless it is empty, `extra_file`. Returns the context in the last of them. Each
/// file is replaced atomically, keeps its owner, and gets mode 0600. An invalid `extra_file` is an error and is kept.
[[nodiscard]] error_or<merged_context> write_kubeconfigs(const std::string& data_dir, const std::string& extra_file,
                                                         const admin_access& admin);

/// Creates the directory of an `extra_file`. Fails if the file is invalid, or is missing and cannot be created.
[[nodiscard]] error_or<> prepare_kubeconfig(const std::string& file);

/// Removes the cluster from the last `extra_file`. Call it before deleting the data directory.
[[nodiscard]] error_or<> remove_from_kubeconfig(const std::string& data_dir, const std::string& cluster_id);
/// The same for a directory without the CA. It uses only the ID, the CA and the preferred name.
[[nodiscard]] error_or<> remove_from_kubeconfig(const std::string& data_dir, const admin_access& admin);

} // namespace troupe::actors::cluster
