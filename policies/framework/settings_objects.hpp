#pragma once
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

/// The ConfigMap and the Secret in which administrators put the cluster's settings.
namespace troupe::policies::stored_settings {

/// Maps the names of flags to values. The value of a flag that names a file is the content of that file.
using value_map = std::map<std::string, std::string, std::less<>>;

inline constexpr std::string_view object_namespace = "kube-system", object_name = "troupe-settings",
                                  status_object_name = "troupe-settings-status";
/// The store keeps the rollout and the hosts' reports here, encrypted like Secrets.
inline constexpr std::string_view store_prefix = "/troupe/settings/", rollout_key = "/troupe/settings/rollout";
/// For all values together. A rollout keeps two versions of them in one value of the store.
inline constexpr std::size_t value_bytes_max = std::size_t{512} << 10;

[[nodiscard]] constexpr bool is_settings_object(std::string_view group, std::string_view resource, std::string_view ns,
                                                std::string_view name) {
  return ns == object_namespace && group.empty() && (resource == "configmaps" || resource == "secrets") &&
         (name == object_name || name == status_object_name);
}

/// Whether a request or its response can contain the Secret. A create or a list has no name.
[[nodiscard]] constexpr bool may_contain_credentials(std::string_view group, std::string_view resource,
                                                     std::string_view ns, std::string_view name) {
  return group.empty() && resource == "secrets" && (ns.empty() || ns == object_namespace) &&
         (name.empty() || name == object_name);
}

} // namespace troupe::policies::stored_settings
