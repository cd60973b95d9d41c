#pragma once
#include "net/http/target.hpp"
#include "net/tls/context.hpp"
#include "policies/runtime/interface/registry_hosts.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>
#include <vector>

namespace troupe::net::registry {

struct login {
  std::string user, password; ///< Both are empty for an anonymous client.
};

/// A server that may have the images of a registry.
struct host {
  policies::oci::registry_host settings;
  http::url at;        ///< its target is the root of the API: "/v2"
  tls::context secure; ///< also for a plain HTTP host, which may redirect to HTTPS
  bool mirror = false;
  std::optional<login> own_login{}; ///< Replaces the registry's credentials for this server
};

/// Reads `hosts.toml`, or else docker's files of certificates, from the first of `folders` that tells of the registry;
/// without any, the registry itself. The error names the file.
[[nodiscard]] error_or<std::vector<host>> hosts_of(const std::string& registry,
                                                   const std::vector<std::string>& folders);

} // namespace troupe::net::registry
