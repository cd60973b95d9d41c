#pragma once
#include "policies/proxy/ingress/translation.hpp"

namespace troupe::policies::ingress {

/// The server that `auth-url` names.
struct auth_server {
  std::string host; ///< empty: the host of the request
  std::uint16_t port = 0;
  bool tls = false;
  /// Whether the proxy itself serves the URL, as a route of `rule_host`.
  [[nodiscard]] bool is_served_for(std::string_view rule_host) const {
    return host.empty() || (host == rule_host && port == (tls ? 443 : 80));
  }
};

/// The meaning of the ingress-nginx annotations of one Ingress.
struct nginx_settings {
  http_routes::backend backend;                   ///< the pattern for its backends, without endpoints
  http_routes::route_options options;             ///< without the parts that depend on the host or the path
  bool regex = false;                             ///< `use-regex`
  bool tls_redirect = false;                      ///< for hosts that have a certificate
  bool www_redirect = false;                      ///< `from-to-www-redirect`
  bool wants_client_auth = false;                 ///< also if `options.client` could not be read
  bool disabled = false;                          ///< all requests get the status 503
  bool oversized = false;                         ///< it is disabled, and its paths are not regular expressions
  std::vector<std::string> aliases;               ///< `server-alias`
  std::string fallback_service;                   ///< `default-backend`
  http_routes::text_template app_root;            ///< where "/" redirects to
  std::vector<http_routes::path_rule> host_rules; ///< of `server-snippet`, which are in `options` too
  auth_server auth;
  std::vector<std::pair<std::string, std::string>> problems; ///< reasons and messages of events

  /// Only the first cause is reported, because it often leads to others.
  void disable(std::string_view reason, const std::string& cause);
  void disable_for_unenforced(std::string_view annotation);
};

/// Returns nothing if the `served_copy` has neither the class nor an annotation of ingress-nginx.
[[nodiscard]] std::optional<nginx_settings> read_nginx_settings(const api::object& served, const decoder& decode);

} // namespace troupe::policies::ingress
