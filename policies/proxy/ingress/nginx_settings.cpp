#include "policies/proxy/ingress/nginx_settings.hpp"
#include "policies/api/services/nginx_annotations.hpp"
#include "policies/api/view.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::policies::ingress {

/// Reads the ingress-nginx annotations of a `served_copy`, and records invalid ones in `out`. Names have no prefix.
class annotation_reader {
public:
  annotation_reader(const api::object& served, const decoder& decode) : served_(served), decode_(decode) {}

  /// An invalid annotation is ignored. If it restricts access, the Ingress is disabled instead.
  void reject(std::string_view name, std::string_view reason);
  void warn(std::string_view name, std::string_view message);

  [[nodiscard]] bool has(std::string_view name) const;
  /// Returns `fallback` for a value that is missing, empty or too long, or that has control characters.
  [[nodiscard]] std::string string(std::string_view name, std::string_view fallback = {});
  [[nodiscard]] bool flag(std::string_view name, bool fallback = false);
  [[nodiscard]] std::int64_t number(std::string_view name, std::int64_t fallback = 0, std::string_view unit = {});
  [[nodiscard]] std::int64_t bytes(std::string_view name);
  [[nodiscard]] std::string field_name(std::string_view name, std::string_view fallback = {});
  /// Items are separated by commas, and may be on several lines.
  [[nodiscard]] std::vector<std::string> list(std::string_view name) const;
  [[nodiscard]] std::vector<std::string> cidrs(std::string_view name);
  [[nodiscard]] http_routes::text_template expand(std::string_view name, std::string_view value);
  [[nodiscard]] http_routes::text_template expand(std::string_view name) { return expand(name, string(name)); }
  /// Returns the decoded data of the Secret that the annotation names.
  [[nodiscard]] std::map<std::string, std::string> secret(std::string_view name);

  nginx_settings out;

private:
  [[nodiscard]] std::string_view raw(std::string_view name) const;
  const api::object& served_;
  const decoder& decode_;
};

void annotation_reader::reject(std::string_view name, std::string_view reason) {
  if (name.starts_with("auth-") || name.starts_with("proxy-ssl-") || name.ends_with("-source-range"))
    out.disable("AccessControlNotEnforced", fmt::format("annotation {}{} {}", nginx_prefix, name, reason));
  else
    warn(name, fmt::format("is ignored, because it {}", reason));
}

void annotation_reader::warn(std::string_view name, std::string_view message) {
  out.problems.emplace_back("InvalidAnnotation", fmt::format("annotation {}{} {}", nginx_prefix, name, message));
}

std::string_view annotation_reader::raw(std::string_view name) const {
  return text::trim(api::string_at(served_.body(), {"nginx", "annotations", name}));
}

bool annotation_reader::has(std::string_view name) const { return !raw(name).empty(); }

std::string annotation_reader::string(std::string_view name, std::string_view fallback) {
  const auto value = raw(name);
  if (value.size() > 2048)
    reject(name, "is longer than 2048 bytes");
  else if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c == 0x7F; }))
    reject(name, "contains a control character");
  else if (!value.empty())
    return std::string(value);
  return std::string(fallback);
}

bool annotation_reader::flag(std::string_view name, bool fallback) {
  const auto value = text::lower(raw(name));
  if (value == "true" || value == "t" || value == "1" || value == "on") return true;
  if (value == "false" || value == "f" || value == "0" || value == "off") return false;
  if (!value.empty()) reject(name, "is neither true nor false");
  return fallback;
}

std::int64_t annotation_reader::number(std::string_view name, std::int64_t fallback, std::string_view unit) {
  auto value = raw(name);
  if (value.empty()) return fallback;
  if (value.ends_with(unit)) value.remove_suffix(unit.size());
  if (const auto parsed = text::parse_integer<std::int32_t>(value); parsed && *parsed >= 0) return *parsed;
  reject(name, "is not a number from 0 to 2147483647");
  return fallback;
}

std::int64_t annotation_reader::bytes(std::string_view name) {
  auto value = raw(name);
  if (value.empty()) return 0;
  const auto unit = std::string_view("kmg").find(text::to_lower(value.back()));
  if (unit != value.npos) value.remove_suffix(1);
  if (const auto parsed = text::parse_integer<std::uint32_t>(value))
    return std::int64_t{*parsed} << (unit == value.npos ? 0 : 10 * (unit + 1));
  reject(name, "is not a size such as 8m");
  return 0;
}

std::string annotation_reader::field_name(std::string_view name, std::string_view fallback) {
  if (http_routes::is_field_name(raw(name))) return std::string(raw(name));
  if (has(name)) reject(name, "is not a name of letters, digits, '_', '-' and '.'");
  return std::string(fallback);
}

std::vector<std::string> annotation_reader::list(std::string_view name) const {
  std::vector<std::string> items;
  for (const auto item : text::split(raw(name), ','))
    if (!text::trim(item).empty()) items.emplace_back(text::trim(item));
  return items;
}

std::vector<std::string> annotation_reader::cidrs(std::string_view name) {
  std::vector<std::string> ranges;
  for (const auto& item : list(name)) {
    if (const auto range = text::parse_cidr(item)) {
      ranges.push_back(fmt::format("{}/{}", range->network().to_string(), range->prefix));
    } else if (const auto address = text::parse_ip(item)) {
      ranges.push_back(address->to_string());
    } else {
      reject(name, "is not a list of IP addresses and CIDRs");
      return {};
    }
  }
  return ranges;
}

http_routes::text_template annotation_reader::expand(std::string_view name, std::string_view value) {
  auto parsed = http_routes::parse_template(value);
  if (parsed) return std::move(*parsed);
  reject(name, "uses an unsupported nginx variable");
  return {};
}

std::map<std::string, std::string> annotation_reader::secret(std::string_view name) {
  std::map<std::string, std::string> data;
  if (const auto* found = api::object_at(served_.body(), {"nginx", "secrets", name}))
    for (const auto& [key, value] : *found)
      data.emplace(key, decode_(api::string_at(value, {})));
  else
    reject(name, "does not name a Secret in the namespace of the Ingress");
  return data;
}

namespace {

std::string encode_url_text(std::string_view url) {
  return text::percent_encode(url, [](char c) { return c > ' ' && c <= '~'; });
}

/// Returns the work that crypt(3) needs for a hash, in bcrypt rounds, or 0 if the hash is not supported. HAProxy
/// blocks while it computes a hash, for each request and for each user at startup.
std::int64_t crypt_cost(std::string_view hash) {
  const auto parts = text::split(hash, '$');
  if (hash.size() > 128 ||
      !std::ranges::all_of(hash, [](char c) { return text::is_alnum(c) || c == '$' || c == '.' || c == '/'; }))
    return 0;
  if (parts.size() == 1) return hash.size() == 13 ? 1 : 0;
  if (parts.size() != 4 || !parts[0].empty()) return 0;
  if (parts[1] == "1" || parts[1] == "5" || parts[1] == "6") return 32;
  const auto cost = text::parse_integer<int>(parts[2]).value_or(0);
  const bool bcrypt = parts[1] == "2a" || parts[1] == "2b" || parts[1] == "2y";
  return bcrypt && cost >= 4 && cost <= 12 ? std::int64_t{1} << cost : 0;
}

void read_basic_auth(annotation_reader& in) {
  if (!in.has("auth-type") && !in.has("auth-secret")) return;
  if (in.string("auth-type") != "basic") return in.reject("auth-type", "is not \"basic\"");
  auto users = in.secret("auth-secret");
  if (const auto type = in.string("auth-secret-type", "auth-file"); type == "auth-file") {
    const auto file = users["auth"];
    users.clear();
    for (const auto line : text::split(file, '\n'))
      if (const auto fields = text::split(line, ':'); fields.size() > 1 && !line.starts_with('#'))
        users.emplace(fields[0], fields[1]);
  } else if (type != "auth-map") {
    return in.reject("auth-secret-type", "is neither auth-file nor auth-map");
  }
  auto& basic = in.out.options.basic.emplace();
  basic.realm = in.string("auth-realm");
  std::int64_t budget = std::int64_t{1} << 15;
  for (const auto& [user, entry] : users) {
    const auto hash = text::trim(entry);
    const auto cost = crypt_cost(hash);
    const bool valid = !user.empty() && user.size() <= 256 && user.find('\0') == user.npos && hash.size() <= 256;
    if (valid && (hash.starts_with("$apr1$") || hash.starts_with("{SHA}") || hash.starts_with("{PLAIN}"))) {
      basic.apache_users.emplace(user, hash);
    } else if (valid && cost > 0 && cost <= budget) {
      basic.crypt_users.emplace(user, hash);
      budget -= cost;
    }
  }
  const auto usable = basic.apache_users.size() + basic.crypt_users.size();
  if (usable == 0)
    in.reject("auth-secret", "names a Secret without a user whose password hash is supported");
  else if (usable < users.size())
    in.warn("auth-secret", "names a Secret with users who cannot log in: their hashes are unsupported or too costly");
}

void read_external_auth(annotation_reader& in) {
  if (!in.has("auth-url")) return;
  const auto url = in.string("auth-url");
  auto& server = in.out.auth;
  server.tls = url.starts_with("https://");
  if (!server.tls && !url.starts_with("http://")) return in.reject("auth-url", "is not an http or https URL");
  const auto rest = url.substr(server.tls ? 8 : 7), authority = rest.substr(0, rest.find_first_of("/?"));
  const auto parts = text::split(authority, ':');
  server.port = parts.size() == 2 ? text::parse_integer<std::uint16_t>(parts[1]).value_or(0) : server.tls ? 443 : 80;
  const bool own_host = parts[0] == "$host" || parts[0] == "$http_host" || parts[0] == "$best_http_host";
  if (!own_host) server.host = text::lower(parts[0]);
  if (parts.size() > 2 || server.port == 0 ||
      (!own_host && (!http_routes::is_host(server.host) || server.host.starts_with('*'))))
    return in.reject("auth-url", "has an invalid host or port");
  auto& auth = in.out.options.external.emplace();
  auto path = text::percent_encode(rest.substr(authority.size()), [](char c) { return c > ' ' && c <= '~'; });
  auth.host = in.expand("auth-url", own_host ? "$http_host" : server.host);
  auth.path = in.expand("auth-url", path.starts_with('/') ? path : '/' + path);
  auth.method = in.field_name("auth-method", "GET");
  auth.redirect_header = in.expand("auth-request-redirect", in.string("auth-request-redirect", "$request_uri"));
  auth.always_set_cookie = in.flag("auth-always-set-cookie");
  auth.response_headers = in.list("auth-response-headers");
  if (auth.response_headers.size() > 64 || !std::ranges::all_of(auth.response_headers, http_routes::is_field_name))
    in.reject("auth-response-headers", "is not a list of at most 64 header names");
  auto sign_in = in.string("auth-signin");
  const auto parameter = in.field_name("auth-signin-redirect-param", "rd") + '=';
  if (!sign_in.empty() && sign_in.find('?' + parameter) == sign_in.npos &&
      sign_in.find('&' + parameter) == sign_in.npos)
    sign_in += (sign_in.find('?') == sign_in.npos ? '?' : '&') + parameter + "$scheme://$http_host$escaped_request_uri";
  auth.sign_in = in.expand("auth-signin", sign_in);
}

void read_client_auth(annotation_reader& in) {
  using mode = http_routes::client_auth::mode;
  if (!in.has("auth-tls-secret") && !in.has("auth-tls-verify-client")) return;
  const auto verify = in.string("auth-tls-verify-client", "on");
  if (verify == "off") return;
  in.out.wants_client_auth = true;
  if (verify != "on" && verify != "optional" && verify != "optional_no_ca")
    return in.reject("auth-tls-verify-client", "is not on, off, optional or optional_no_ca");
  auto data = in.secret("auth-tls-secret");
  if (data["ca.crt"].empty() || (data["ca.crt"] + data["ca.crl"]).find("ENCRYPTED") != std::string::npos)
    return in.reject("auth-tls-secret", "names a Secret without a usable ca.crt");
  auto& client = in.out.options.client.emplace();
  client.verify = verify == "on" ? mode::required : verify == "optional" ? mode::optional : mode::unverified;
  client.ca_pem = data["ca.crt"];
  client.crl_pem = data["ca.crl"];
  client.error_page = in.expand("auth-tls-error-page");
  client.pass_certificate = in.flag("auth-tls-pass-certificate-to-upstream");
}

void read_access_settings(annotation_reader& in) {
  auto& options = in.out.options;
  const auto* allowlist = in.has("allowlist-source-range") ? "allowlist-source-range" : "whitelist-source-range";
  if (in.has(allowlist)) options.allowed = in.cidrs(allowlist);
  options.denied = in.cidrs("denylist-source-range");
  read_basic_auth(in);
  read_external_auth(in);
  read_client_auth(in);
  options.allowed_skip_auth = in.string("satisfy") == "any" && options.allowed && (options.basic || options.external);
  options.restricted = in.out.disabled || options.allowed || !options.denied.empty() || options.basic ||
                       options.external || in.out.wants_client_auth;
}

void read_redirects(annotation_reader& in, bool of_nginx_class) {
  auto& options = in.out.options;
  in.out.tls_redirect = in.flag("ssl-redirect", of_nginx_class);
  in.out.www_redirect = in.flag("from-to-www-redirect");
  options.https_only = in.flag("force-ssl-redirect");
  if (const auto root = encode_url_text(in.string("app-root")); root.starts_with('/') && root != "/")
    in.out.app_root = in.expand("app-root", "$scheme://$http_host" + root);
  else if (!root.empty())
    in.reject("app-root", "is not a path below /");
  const bool temporary = in.has("temporal-redirect");
  const std::string name = temporary ? "temporal-redirect" : "permanent-redirect";
  options.redirect = in.expand(name, encode_url_text(in.string(name)));
  if (!options.redirect.empty()) {
    const auto usual = temporary ? 302 : 301;
    const auto code = in.number(name + "-code", usual);
    const bool valid = (code >= 301 && code <= 303) || code == 307 || code == 308;
    if (!valid) in.reject(name + "-code", "is not 301, 302, 303, 307 or 308");
    options.redirect_status = valid ? code : usual;
  }
  in.out.regex = in.flag("use-regex");
  auto target = encode_url_text(in.string("rewrite-target"));
  const bool url = target.starts_with("http://") || target.starts_with("https://") || target.starts_with("$scheme");
  if (auto parts = in.expand("rewrite-target", target); !parts.empty())
    options.rewrite = {{}, std::move(parts), url};
  else if (in.has("rewrite-target")) // Without the rewrite, clients would reach other paths of the backend.
    in.out.disable("InvalidAnnotation", "its rewrite-target cannot be applied");
}

void read_backend_protocol(annotation_reader& in) {
  const auto protocol = text::upper(in.string("backend-protocol", "HTTP"));
  in.out.backend.http2 = protocol == "GRPC" || protocol == "GRPCS";
  if (protocol != "HTTPS" && protocol != "GRPCS") {
    if (protocol != "HTTP" && protocol != "AUTO_HTTP" && protocol != "GRPC")
      in.reject("backend-protocol", "is not HTTP, HTTPS, AUTO_HTTP, GRPC or GRPCS");
    return;
  }
  auto& tls = in.out.options.tls.emplace();
  tls.name = text::lower(in.string("proxy-ssl-name"));
  tls.send_name = in.flag("proxy-ssl-server-name") && !tls.name.empty();
  if (!tls.name.empty() && !http_routes::is_host(tls.name)) in.reject("proxy-ssl-name", "is not a hostname");
  const bool verify = in.flag("proxy-ssl-verify");
  if (!verify && !in.has("proxy-ssl-secret")) return;
  auto data = in.secret("proxy-ssl-secret");
  if (!data["tls.key"].empty()) tls.client_pem = data["tls.crt"] + '\n' + data["tls.key"] + '\n';
  if (verify) tls.ca_pem = data["ca.crt"];
  if (verify && tls.ca_pem.empty()) in.reject("proxy-ssl-secret", "names a Secret without the key ca.crt");
  if (verify && tls.name.empty()) in.reject("proxy-ssl-verify", "needs proxy-ssl-name");
  // HAProxy would wait for a password.
  if ((tls.client_pem + tls.ca_pem).find("ENCRYPTED") != std::string::npos)
    in.reject("proxy-ssl-secret", "names a Secret with a password-protected PEM block");
}

void read_proxy_settings(annotation_reader& in, bool of_nginx_class) {
  auto& options = in.out.options;
  auto& treats = in.out.backend.treats;
  if (in.has("proxy-read-timeout") || in.has("proxy-send-timeout"))
    treats.timeout_ms =
        1000 * std::max(in.number("proxy-read-timeout", 60, "s"), in.number("proxy-send-timeout", 0, "s"));
  options.connect_timeout_s = std::min<std::int64_t>(in.number("proxy-connect-timeout", 0, "s"), 3600);
  options.body_bytes_max = in.bytes("proxy-body-size");
  // nginx accepts 32 KiB of request headers by default.
  options.header_bytes = std::max<std::int64_t>(in.bytes("proxy-buffer-size"), of_nginx_class ? 32 * 1024 : 0);
  options.host = in.expand("upstream-vhost");
  if (auto prefix = in.string("x-forwarded-prefix"); prefix.find('$') != prefix.npos)
    in.reject("x-forwarded-prefix", "contains a variable");
  else if (!prefix.empty())
    treats.headers.push_back({.name = "X-Forwarded-Prefix", .value = std::move(prefix)});
  options.limits = {in.number("limit-connections"), in.number("limit-rps"), in.number("limit-rpm"),
                    std::clamp<std::int64_t>(in.number("limit-burst-multiplier", 5), 1, 1000),
                    in.cidrs(in.has("limit-allowlist") ? "limit-allowlist" : "limit-whitelist")};
}

void read_cors(annotation_reader& in) {
  if (!in.flag("enable-cors")) return;
  auto names = [&](std::string_view name, std::string_view fallback) {
    const auto items = in.list(name);
    auto joined = text::join(items, ", ");
    const bool valid = joined.size() <= 2048 &&
                       std::ranges::all_of(items, [](auto& x) { return x == "*" || http_routes::is_field_name(x); });
    if (!valid) in.reject(name, "is not a list of names");
    return valid && !items.empty() ? joined : std::string(fallback);
  };
  auto& treats = in.out.backend.treats;
  auto& cors = treats.cors.emplace();
  cors.methods = names("cors-allow-methods", "GET, PUT, POST, DELETE, PATCH, OPTIONS");
  cors.headers = names("cors-allow-headers", "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,"
                                             "Cache-Control,Content-Type,Range,Authorization");
  cors.exposed = names("cors-expose-headers", "");
  cors.credentials = in.flag("cors-allow-credentials", true);
  cors.max_age = in.number("cors-max-age", 1'728'000);
  const auto origins = in.list("cors-allow-origin");
  if (origins.empty() || std::ranges::count(origins, "*") > 0) {
    // Browsers send no credentials to "*". They would if the response repeated their origin.
    cors.origins = {"*"};
    treats.headers.push_back({.of_response = true, .name = "Access-Control-Allow-Origin", .value = "*"});
    return;
  }
  for (const auto& origin : origins) {
    const auto scheme_end = origin.find("://");
    const auto authority = scheme_end == origin.npos ? "" : text::lower(origin.substr(scheme_end + 3));
    if (origin.size() <= 300 && origin.find('*') > scheme_end && http_routes::is_host(text::split(authority, ':')[0]))
      cors.origins.push_back(text::lower(origin));
    else if (origin == "null")
      cors.origins.push_back(origin);
    else
      in.warn("cors-allow-origin", "has an entry that is ignored, because it is not scheme://host[:port]");
  }
}

void read_affinity(annotation_reader& in) {
  if (!in.has("affinity")) return;
  if (in.string("affinity") != "cookie") return in.reject("affinity", "is not \"cookie\"");
  auto& cookie = in.out.options.affinity.emplace();
  cookie.name = in.field_name("session-cookie-name", "INGRESSCOOKIE");
  for (const std::string attribute : {"Path", "Domain", "SameSite"}) {
    const auto name = "session-cookie-" + text::lower(attribute), value = in.string(name);
    if (value.find(';') != value.npos)
      in.reject(name, "contains ';'");
    else if (!value.empty())
      cookie.attributes.push_back(attribute + '=' + encode_url_text(value));
  }
  if (const auto age = in.number("session-cookie-max-age", in.number("session-cookie-expires")); age > 0)
    cookie.attributes.push_back("Max-Age=" + std::to_string(age));
  if (in.flag("session-cookie-secure") || text::iequals(in.string("session-cookie-samesite"), "None"))
    cookie.attributes.emplace_back("Secure");
}

void read_canary(annotation_reader& in) {
  if (!in.flag("canary")) return;
  in.out.options.canary = {{},
                           in.field_name("canary-by-header"),
                           in.string("canary-by-header-value"),
                           in.string("canary-by-header-pattern"),
                           in.field_name("canary-by-cookie"),
                           in.number("canary-weight"),
                           std::max<std::int64_t>(in.number("canary-weight-total", 100), 1),
                           in.string("affinity-canary-behavior") != "legacy"};
}

void read_snippet(annotation_reader& in, std::string_view name, std::string_view source, std::string_view unenforced) {
  using verb = http_routes::header_change::verb;
  const auto snippet = translate_snippet(source);
  // The control plane may have another release, which translates more.
  const auto annotation = std::string(nginx_prefix).append(name);
  if (has_unenforced_restriction(snippet) || unenforced == annotation) {
    in.out.disable_for_unenforced(annotation);
    // The restriction may be meant for a path of another Ingress of the host.
    if (name == "server-snippet") in.out.host_rules.push_back({"^", 503, {}});
    return;
  }
  for (const auto& [change, field, value] : snippet.response_headers) {
    const auto kept = change == snippet_header::action::add ? verb::add : verb::set;
    in.out.backend.treats.headers.push_back(
        {change == snippet_header::action::remove ? verb::remove : kept, true, field, value});
  }
  for (const auto& [pattern, status, target] : snippet.rules) {
    http_routes::path_rule rule{pattern, status, in.expand(name, encode_url_text(target))};
    if (rule.target.empty() && !target.empty()) rule.status = 503;
    in.out.options.restricted = in.out.options.restricted || status >= 400;
    in.out.options.path_rules.push_back(rule);
    if (name == "server-snippet") in.out.host_rules.push_back(rule);
  }
}

void read_aliases(annotation_reader& in) {
  for (const auto& alias : in.list("server-alias"))
    if (auto host = text::lower(alias); http_routes::is_host(host))
      in.out.aliases.push_back(std::move(host));
    else
      in.warn("server-alias", "has an entry that is ignored, because it is not a hostname");
}

/// Each path can get its own copy of the options, and each regular expression slows down the requests of all hosts.
void limit_size(nginx_settings& settings, networkingv1::ingress served, const api::json::object& nginx) {
  constexpr std::size_t bytes_max = std::size_t{16} << 20, expressions_max = 1'000, line_weight = 32;
  std::size_t paths = 0, bytes = 0;
  for (const auto rule : served.spec().rules())
    paths += rule.http().paths().size();
  if (const auto* secrets = api::find(nginx, {"secrets"})) bytes += api::json::serialize(*secrets).size();
  // Address lists and Secrets become shared files, which cost HAProxy much less than lines of its configuration.
  if (const auto* annotations = api::object_at(nginx, {"annotations"}))
    for (const auto& [name, value] : api::string_map(*annotations))
      bytes += value.size() * (name.ends_with("-source-range") ? 1 : line_weight);
  if (const auto* snippets = api::find(nginx, {"snippets"}))
    bytes += api::json::serialize(*snippets).size() * line_weight;
  const bool regex = settings.regex || settings.options.rewrite;
  if (paths * bytes <= bytes_max && (!regex || paths <= expressions_max)) return;
  settings.disable("IngressTooLarge", "the Ingress has too many paths for its annotations; split it");
  settings.oversized = true;
  http_routes::route_options kept;
  kept.restricted = settings.options.restricted;
  kept.canary = std::move(settings.options.canary);
  settings.options = std::move(kept);
  settings.backend = {};
  settings.regex = false;
}

} // namespace

void nginx_settings::disable(std::string_view reason, const std::string& cause) {
  if (!disabled) problems.emplace_back(reason, "requests get the status 503, because " + cause);
  disabled = true;
}

void nginx_settings::disable_for_unenforced(std::string_view annotation) {
  disable(
      "AccessControlNotEnforced",
      fmt::format("the annotation {} may restrict access and the built-in proxy does not enforce it{}", annotation,
                  annotation.ends_with("/server-snippet") ? "; this includes the other Ingresses of its hosts" : ""));
}

std::optional<nginx_settings> read_nginx_settings(const api::object& served, const decoder& decode) {
  const auto* nginx = api::object_at(served.body(), {"nginx"});
  if (nginx == nullptr) return std::nullopt;
  annotation_reader in(served, decode);
  in.out.options.owner = served.key().text();
  const auto* snippets = api::object_at(*nginx, {"snippets"});
  const auto unenforced = api::string_at(snippets != nullptr ? *snippets : *nginx, {"unenforcedAnnotation"});
  if (!unenforced.empty()) in.out.disable_for_unenforced(unenforced);
  if (const auto* annotations = api::object_at(*nginx, {"annotations"}))
    for (const auto& [name, value] : api::string_map(*annotations)) {
      // A snippet without its text is too long, or comes from an earlier release.
      auto warning = annotation_warning(
          name, is_translatable_snippet(name) ? api::string_at(*nginx, {"snippets", name}, "snippet") : value);
      if (!warning.empty() && unenforced != std::string(nginx_prefix).append(name))
        in.out.problems.emplace_back("UnsupportedAnnotation", std::move(warning));
    }
  const bool of_nginx_class = api::bool_at(*nginx, {"defaults"});
  read_access_settings(in);
  read_redirects(in, of_nginx_class);
  read_backend_protocol(in);
  read_proxy_settings(in, of_nginx_class);
  read_cors(in);
  read_affinity(in);
  read_canary(in);
  read_aliases(in);
  for (const std::string_view name : {"server-snippet", "configuration-snippet"})
    read_snippet(in, name, api::string_at(*nginx, {"snippets", name}), unenforced);
  in.out.fallback_service = in.string("default-backend");
  limit_size(in.out, served, *nginx);
  return std::move(in.out);
}

} // namespace troupe::policies::ingress
