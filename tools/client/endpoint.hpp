#pragma once
#include "net/http/client.hpp"
#include "policies/text/error.hpp"
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::tools {

/// An API server, with the credentials and the default namespace to use for it.
struct endpoint {
  std::string server; ///< The URL as the user wrote it.
  std::string host;
  std::uint16_t port = 0;
  bool tls = false;
  std::string path;        ///< The prefix of every API path, without a trailing slash. Usually empty.
  std::string server_name; ///< If set, the certificate must have this name instead of `host`.
  bool verify = true;
  bool any_name = false; ///< Accepts every certificate from the CA, regardless of its names.
  std::string ca_pem;    ///< If empty, the system's trust store is used.
  std::string certificate_pem, key_pem;
  std::string token;
  net::http::headers extra_headers; ///< Basic authentication and impersonation.
  std::string ns = "default";
  std::size_t response_bytes_max = std::size_t{2} << 30;
  std::string context{}; ///< Its name in the kubeconfig, if it is from one

  [[nodiscard]] std::string authority() const;
  [[nodiscard]] std::string url() const;
  /// The headers that identify the user in every request.
  [[nodiscard]] net::http::headers user_headers() const;
  /// Fails if a certificate or key is invalid.
  [[nodiscard]] error_or<net::http::client_config> http_config() const;
};

/// Fills the address from an http or https URL.
[[nodiscard]] error_or<endpoint> parse_server(std::string_view url);

/// The flags that select a server. If `server` is set, no kubeconfig is read.
struct server_options {
  std::string kubeconfig, context;
  std::string last_resort; ///< The kubeconfig to use if $KUBECONFIG is unset and ~/.kube/config does not exist.
  std::string server, ca, certificate, key, token;
  bool insecure = false;
  bool credential_plugins = true;
};

/// Selects a server by kubectl's rules, reads the credential files and runs the credential plugin.
[[nodiscard]] error_or<endpoint> resolve(const server_options& from);

} // namespace troupe::tools
