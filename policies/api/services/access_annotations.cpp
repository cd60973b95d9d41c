#include "policies/api/services/access_annotations.hpp"
#include "policies/api/services/nginx_annotations.hpp"
#include "policies/api/view.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::ingress {

namespace {

bool mentions_any(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [text](auto word) { return text.find(word) != text.npos; });
}

bool is_ingress_controller_prefix(std::string_view prefix) {
  return mentions_any(prefix, {"ingress", "nginx", "haproxy", "traefik", "konghq.com", "projectcontour.io", "apisix",
                               "zalando.org", "ngrok.com", "bunkerweb.io"});
}

/// Whether a line of a snippet is a comment, passes a header on unchanged, or only sets a response header.
bool is_harmless(std::string_view line) {
  if (line.starts_with('#') || line == "proxy_set_header Authorization $http_authorization;") return true;
  if (!line.starts_with("add_header ") && !line.starts_with("more_set_headers ")) return false;
  char quote = 0;
  for (const char c : line.substr(0, line.size() - 1)) {
    if (c == '\\' || (c == ';' && quote == 0)) return false;
    if (c == quote)
      quote = 0;
    else if (quote == 0 && (c == '"' || c == '\''))
      quote = c;
  }
  return quote == 0;
}

bool line_restricts_access(std::string_view line) {
  return !is_harmless(text::trim(line)) &&
         mentions_any(line,
                      {"auth_", "http_auth", "request auth", "deny", "allow ", "reject", "silent-drop", "internal;",
                       "return 4", "status 4", "ssl_verify_client", "ssl_client_verify", "access_by_lua"});
}

bool restricts_access(std::string_view name, std::string_view value) {
  if (value.empty() || value == "false" || value == "off" || value == "none") return false;
  // Most snippets only set headers, so the directives decide.
  if (mentions_any(name, {"snippet", "config-backend", "config-frontend"}))
    return std::ranges::any_of(text::split(value, '\n'), line_restricts_access);
  if (mentions_any(name, {"whitelist", "white-list", "allowlist", "allow-list", "inbound-cidrs"}))
    return std::ranges::count(services::comma_separated(value), "0.0.0.0/0") == 0;
  if (mentions_any(name, {"denylist", "deny-list", "blacklist", "blocklist", "source-range"})) return true;
  if (mentions_any(name, {"auth", "jwt", "oidc", "mtls", "client-ca", "allowed_"})) return true;
  // These refer to objects of the other controller, whose effect cannot be seen here.
  return mentions_any(name, {"middlewares", "tls.options", "plugin", "skipper-filter", "skipper-predicate", "policies",
                             "traffic-policy"}) ||
         name == "policy";
}

/// The last three only tune authentication that is enforced.
bool is_enforced(std::string_view name, std::string_view value) {
  return implements_annotation(name, value) || name.starts_with("auth-cache-") || name.starts_with("auth-keepalive") ||
         name == "auth-tls-verify-depth";
}

} // namespace

std::string_view unenforced_access_annotation(const api::object& ingress, bool skip_implemented) {
  for (const auto& [key, value] : api::string_map(ingress.annotations())) {
    if (skip_implemented && key.starts_with(nginx_prefix) && is_enforced(key.substr(nginx_prefix.size()), value))
      continue;
    const auto slash = key.find('/');
    if (slash != key.npos && is_ingress_controller_prefix(key.substr(0, slash)) &&
        restricts_access(key.substr(slash + 1), value))
      return key;
  }
  return {};
}

} // namespace troupe::policies::ingress
