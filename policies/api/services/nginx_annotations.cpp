#include "policies/api/services/nginx_annotations.hpp"
#include "policies/api/view.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/text/address_span.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::ingress {

bool serves_class(std::string_view name, const std::vector<api::object_ptr>& classes) {
  bool enabled = false, installed = false;
  for (const auto& each : classes) {
    const auto controller = networkingv1::ingress_class(*each).spec().controller();
    if (each->name() == name) return controller == controller_name;
    enabled = enabled || controller == controller_name;
    // ingress-nginx also serves the class annotation "nginx" if its IngressClass has another name.
    installed = installed || controller == "k8s.io/ingress-nginx";
  }
  return name == nginx_class && enabled && !installed;
}

bool implements_annotation(std::string_view name, std::string_view value) {
  // An entry with a value describes what the proxy always does.
  static const auto implemented = text::split(
      "affinity affinity-canary-behavior affinity-mode=persistent allowlist-source-range app-root "
      "auth-always-set-cookie auth-method auth-realm auth-request-redirect auth-response-headers auth-secret "
      "auth-secret-type auth-signin auth-signin-redirect-param auth-tls-error-page "
      "auth-tls-pass-certificate-to-upstream auth-tls-secret auth-tls-verify-client auth-type=basic auth-url "
      "backend-protocol canary canary-by-cookie canary-by-header canary-by-header-pattern canary-by-header-value "
      "canary-weight canary-weight-total cors-allow-credentials cors-allow-headers cors-allow-methods "
      "cors-allow-origin cors-expose-headers cors-max-age custom-http-errors= default-backend denylist-source-range "
      "enable-access-log=false enable-cors enable-global-auth=false force-ssl-redirect from-to-www-redirect "
      "limit-allowlist limit-burst-multiplier limit-connections limit-rpm limit-rps limit-whitelist "
      "load-balance=round_robin permanent-redirect permanent-redirect-code proxy-body-size proxy-buffer-size "
      "proxy-buffering=off proxy-connect-timeout proxy-http-version=1.1 proxy-read-timeout proxy-request-buffering=off "
      "proxy-send-timeout proxy-ssl-name proxy-ssl-secret proxy-ssl-server-name proxy-ssl-verify rewrite-target "
      "satisfy server-alias service-upstream=false session-cookie-domain session-cookie-expires session-cookie-max-age "
      "session-cookie-name session-cookie-path session-cookie-samesite session-cookie-secure ssl-passthrough=false "
      "ssl-redirect temporal-redirect temporal-redirect-code upstream-vhost use-regex whitelist-source-range "
      "x-forwarded-prefix",
      ' ');
  const auto with_value = std::string(name).append("=").append(value);
  return std::ranges::any_of(implemented, [&](auto entry) { return entry == name || entry == with_value; });
}

std::string annotation_warning(std::string_view name, std::string_view value) {
  const auto subject = std::string("annotation ").append(nginx_prefix).append(name);
  if (implements_annotation(name, value)) return {};
  if (!name.ends_with("snippet")) return subject + " has no effect: Troupe's ingress proxy does not implement it";
  if (!is_translatable_snippet(name)) return subject + " has no effect: Troupe's ingress proxy never runs snippets";
  const auto untranslated = translate_snippet(value).untranslated;
  if (untranslated.empty()) return {};
  // The arguments of a directive can contain a secret.
  auto first = text::trim(untranslated.front());
  const auto directive = text::take_while(first, [](char c) { return text::is_lower(c) || c == '_'; }).substr(0, 40);
  return fmt::format(
      "{} has directives without effect, starting at \"{}\": Troupe's ingress proxy never runs snippets, "
      "and translates only a few forms",
      subject, directive);
}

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

bool has_unenforced_restriction(const nginx_snippet& snippet) {
  const auto restricts = [](const std::string& directive) {
    return restricts_access("snippet", text::replace_all(directive, "\t", " "));
  };
  return snippet.may_block || std::ranges::any_of(snippet.untranslated, restricts);
}

std::string_view unenforced_access_annotation(const api::object& ingress, enforcement enforced) {
  for (const auto& [key, value] : api::string_map(ingress.annotations())) {
    if (enforced != enforcement::nothing && key.starts_with(nginx_prefix)) {
      const auto name = key.substr(nginx_prefix.size());
      if (is_enforced(name, value)) continue;
      if (enforced == enforcement::annotations_and_snippets && is_translatable_snippet(name)) {
        if (has_unenforced_restriction(translate_snippet(value))) return key;
        continue;
      }
    }
    const auto slash = key.find('/');
    if (slash != key.npos && is_ingress_controller_prefix(key.substr(0, slash)) &&
        restricts_access(key.substr(slash + 1), value))
      return key;
  }
  return {};
}

} // namespace troupe::policies::ingress
