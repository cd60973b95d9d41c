#pragma once
#include "policies/runtime/interface/registry_login.hpp"
#include "policies/text/error.hpp"
#include <map>

namespace troupe::actors::runtime {

struct node_logins {
  std::vector<policies::oci::registry_login> logins{};
  std::map<std::string, std::string> errors{}; ///< By file or credential provider
};

/// Finds a node's registry settings from its data directory, so that the kubelet, the image store and `troupe image`
/// use the same ones. Each call reads the files again.
class registry_settings {
public:
  static constexpr std::string_view auth_file = "registry-auth-file", hosts_dir = "registry-hosts-dir",
                                    providers_file = "image-credential-provider-config",
                                    providers_dir = "image-credential-provider-bin-dir";

  explicit registry_settings(std::string data_dir) : data_dir_(std::move(data_dir)) {}

  /// Records the path that the node uses for one of these settings. It may be empty.
  [[nodiscard]] error_or<> record(std::string_view setting, const std::string& path) const;
  /// Returns the recorded path, or else that of the node's copy of the cluster setting.
  [[nodiscard]] error_or<std::string> path_of(std::string_view setting) const;
  /// A nonempty `auth_path` replaces the recorded one.
  [[nodiscard]] node_logins read_logins(const std::string& auth_path = "") const;
  /// Runs the credential providers that match an image name without a tag. Their responses are not cached.
  void add_provider_logins(const std::string& image, node_logins& to) const;

private:
  [[nodiscard]] std::string stored_path(std::string_view setting) const;
  [[nodiscard]] std::string record_path(std::string_view setting) const;

  std::string data_dir_;
};

} // namespace troupe::actors::runtime
