#include "net/haproxy/frontends.hpp"
#include "net/haproxy/options.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::haproxy {

namespace {

namespace model = policies::http_routes;

constexpr std::int64_t draws = std::int64_t{1} << 30; ///< of which each request gets one, for weights
constexpr std::int64_t longest_timeout_ms = 2'000'000'000;

bool is_host_or_any(std::string_view host) { return host.empty() || model::is_host(host); }

bool can_be_written(const model::rule& rule) {
  auto has_name = [](auto& pair) { return model::is_field_name(pair.first) && !pair.second.empty(); };
  return is_host_or_any(rule.host) && std::ranges::all_of(rule.when.headers, has_name) &&
         std::ranges::all_of(rule.when.query, has_name) &&
         (rule.when.method.empty() || model::is_field_name(rule.when.method));
}

/// Conditions have names, as a line takes only 64 words.
class choice_writer {
public:
  /// " NAME" of the condition.
  std::string test(const std::string& condition) {
    auto [known, fresh] = names_.try_emplace(condition, fmt::format(" c{}", names_.size()));
    if (fresh) text += fmt::format("  acl{} {}\n", known->second, condition);
    return known->second;
  }
  std::string host_test(std::string_view variable, std::string_view host) {
    if (host.empty()) return {};
    const bool wild = host.starts_with('*');
    return test(fmt::format("var({}) -m {} -- {}", variable, wild ? "end" : "str", host.substr(wild ? 1 : 0)));
  }
  std::string request_tests(const model::request_match& match);
  /// Sets `result` to the place of the first listener for the host in `variable`.
  void find_listener(std::string_view stage, const model::frontend& frontend, std::string_view variable,
                     std::string_view result);
  void add_rule(const std::string& tests, const std::vector<model::weighted_backend>& backends);
  std::string text;

private:
  std::map<std::string, std::string> names_;
};

std::string choice_writer::request_tests(const model::request_match& match) {
  using part = model::request_match::part;
  std::string out;
  if (auto path = hexadecimal(match.path); !path.empty())
    out += test(match.of_path == part::whole          ? "var(txn.path) -m str " + path
                : match.of_path == part::last_segment ? "var(txn.path) -m end " + path
                                                      : "var(txn.folder) -m beg " + path + "2F");
  if (!match.method.empty()) out += test("method " + match.method);
  for (auto& [name, value] : match.headers)
    out += test(fmt::format("req.fhdr({}),hex -m str {}", name, hexadecimal(value)));
  for (auto& [name, value] : match.query)
    out += test(fmt::format("urlp({}),url_dec(1),hex -m str {}", name, hexadecimal(value)));
  return out;
}

void choice_writer::find_listener(std::string_view stage, const model::frontend& frontend, std::string_view variable,
                                  std::string_view result) {
  text += fmt::format("  {} set-var({}) int(-1)\n", stage, result);
  for (auto place = frontend.listeners.size(); place-- > 0;) {
    auto& host = frontend.listeners[place].host;
    if (!is_host_or_any(host)) continue;
    auto tests = host_test(variable, host);
    text += fmt::format("  {} set-var({}) int({}){}{}\n", stage, result, place, tests.empty() ? "" : " if", tests);
  }
}

void choice_writer::add_rule(const std::string& tests, const std::vector<model::weighted_backend>& backends) {
  std::int64_t total = 0, so_far = 0;
  for (auto& each : backends)
    total += each.weight;
  for (auto& each : backends) {
    so_far += each.weight;
    const auto below = static_cast<double>(so_far) / static_cast<double>(total) * static_cast<double>(draws);
    auto drawn = so_far == total ? "" : test(fmt::format("var(txn.draw) -m int lt {:.0f}", below));
    text += fmt::format("  use_backend {} if{}{}\n", backend_name(each.name), tests, drawn);
  }
}

std::string path_format(const model::path_change& change) {
  if (!change.prefix_bytes) return verbatim(change.replacement);
  // What follows the prefix is nothing or begins with a slash, and a path must not be empty.
  if (change.replacement.empty()) return fmt::format("/%[path,bytes({})]", *change.prefix_bytes + 1);
  return fmt::format("{}%[path,bytes({})]", verbatim(change.replacement), *change.prefix_bytes);
}

std::string redirect_lines(const model::redirection& to) {
  std::string out;
  const bool secure = to.scheme == "https";
  if (!to.scheme.empty()) out += fmt::format("  http-request set-var(txn.scheme) str({})\n", secure ? "https" : "http");
  if (to.port != 0 || !to.scheme.empty())
    out += fmt::format("  http-request set-var(txn.port) str(:{})\n", to.port != 0 ? to.port : secure ? 443 : 80);
  out += "  http-request unset-var(txn.port) if { var(txn.scheme),concat(,txn.port) -m str http:80 https:443 }\n";
  return out + fmt::format("  http-request redirect code {} location %[var(txn.scheme)]://{}%[var(txn.port)]%[pathq]\n",
                           to.status, to.host.empty() ? "%[var(txn.host)]" : verbatim(to.host));
}

std::string origin_tests(std::string_view origin) {
  auto test = [](std::string_view how, std::string_view text) {
    return text.empty() ? "" : fmt::format(" {{ req.fhdr(origin,1),hex -m {} {} }}", how, hexadecimal(text));
  };
  auto star = origin.find('*');
  if (star == origin.npos) return origin.empty() ? " FALSE" : test("str", origin);
  auto out = " TRUE" + test("beg", origin.substr(0, star)) + test("end", origin.substr(star + 1));
  // Any host is not any port.
  return origin.ends_with("/*") ? out + " !{ req.fhdr(origin,1) -m reg ':[0-9]+$' }" : out;
}

/// `txn.origin` is set if the request's origin is allowed. The proxy answers preflights itself.
std::string cors_lines(const model::cross_origin& cors) {
  std::string out;
  for (auto& origin : cors.origins)
    out += fmt::format("  http-request set-var(txn.origin) req.fhdr(origin,1) if{}\n", origin_tests(origin));
  out += "  http-request set-var(txn.asked_method) req.fhdr(access-control-request-method) if METH_OPTIONS"
         " { req.fhdr(origin) -m found }\n"
         "  http-request set-var(txn.asked_headers) req.fhdr(access-control-request-headers)\n"
         "  http-request return status 204 if { var(txn.asked_method) -m found }\n"
         "  http-after-response add-header Vary Origin\n"
         "  http-after-response del-header access-control- -m beg\n";
  auto answer = [&](std::string_view name, std::string_view format, std::string_view only_with = "origin") {
    out += fmt::format("  http-after-response set-header Access-Control-{} {} if {{ var(txn.origin) -m found }}"
                       " {{ var(txn.{}) -m found }}\n",
                       name, format, only_with);
  };
  answer("Allow-Origin", "%[var(txn.origin)]");
  if (cors.credentials) answer("Allow-Credentials", "true");
  if (!cors.exposed.empty()) answer("Expose-Headers", verbatim(cors.exposed));
  if (!cors.methods.empty())
    answer("Allow-Methods", cors.methods == "*" ? "%[var(txn.asked_method)]" : verbatim(cors.methods), "asked_method");
  if (cors.headers == "*")
    answer("Allow-Headers", "%[var(txn.asked_headers)]", "asked_headers");
  else if (!cors.headers.empty())
    answer("Allow-Headers", verbatim(cors.headers), "asked_method");
  answer("Max-Age", std::to_string(cors.max_age), "asked_method");
  return out;
}

std::string variable_format(const std::string& name) {
  static const std::map<std::string_view, std::string_view> samples{{"host", "var(txn.host)"},
                                                                    {"server_name", "var(txn.host)"},
                                                                    {"http_host", "var(txn.authority)"},
                                                                    {"best_http_host", "var(txn.authority)"},
                                                                    {"scheme", "var(txn.proto)"},
                                                                    {"request_uri", "var(txn.uri)"},
                                                                    {"escaped_request_uri", "var(txn.uri),url_enc"},
                                                                    {"uri", "var(txn.uri),field(1,?)"},
                                                                    {"args", "var(txn.query)"},
                                                                    {"query_string", "var(txn.query)"},
                                                                    {"is_args", "var(txn.query),length,iif(?,)"},
                                                                    {"remote_addr", "src"},
                                                                    {"request_method", "method"}};
  if (const auto found = samples.find(name); found != samples.end()) return fmt::format("%[{}]", found->second);
  if (!policies::http_routes::is_field_name(name)) return {};
  if (text::all_digits(name)) return fmt::format("%[var(txn.groups),field({},?)]", name);
  if (name.starts_with("cookie_")) return fmt::format("%[req.cook({})]", name.substr(7));
  return name.starts_with("http_") ? fmt::format("%[req.fhdr({})]", text::replace_all(name.substr(5), "_", "-")) : "";
}

} // namespace

std::string escaped_word(std::string_view bytes) {
  std::string out;
  for (const unsigned char c : bytes)
    out += fmt::format("\\x{:02X}", c == 0 ? '?' : c); // A null byte would split the word.
  return out;
}

std::string verbatim(std::string_view bytes) {
  return bytes.empty() ? "%[str()]" : fmt::format("%[bin({})]", hexadecimal(bytes));
}

std::string template_format(const policies::http_routes::text_template& parts) {
  std::string out;
  for (const auto& part : parts)
    out += part.variable ? variable_format(part.text) : verbatim(part.text);
  return out.empty() ? verbatim("") : out;
}

std::string add_file(configuration& to, std::string content, std::string_view extension) {
  auto name = text::sha256_hex(content).append(extension);
  to.files[name] = std::move(content);
  return name;
}

std::string hexadecimal(std::string_view bytes) { return text::upper(text::to_hex(bytes)); }

std::string choice_lines(const model::frontend& frontend) {
  using model::protocol;
  const bool http = frontend.speaks == protocol::http || frontend.speaks == protocol::https;
  const std::string_view stage = http ? "http-request" : "tcp-request content";
  choice_writer out;
  if (http)
    out.text = fmt::format("  http-request set-var(txn.folder) var(txn.path),concat(2F)\n"
                           "  http-request set-var(txn.scheme) ssl_fc,iif(https,http)\n"
                           "  http-request set-var(txn.port) str(:{})\n",
                           frontend.public_port);
  if (frontend.speaks == protocol::tls_terminated)
    out.text = "  tcp-request content set-var(txn.host) ssl_fc_sni,lower\n";
  if (frontend.speaks == protocol::tls_passthrough)
    out.text = "  tcp-request inspect-delay 10s\n"
               "  tcp-request content reject unless { req.ssl_hello_type 1 }\n"
               "  tcp-request content set-var(txn.host) req.ssl_sni,lower if { req.ssl_sni -m found }\n";
  out.text += fmt::format("  {} set-var(txn.draw) rand({})\n", stage, draws);
  out.find_listener(stage, frontend, "txn.host", "txn.listener");
  if (frontend.speaks == protocol::https) {
    // A client that has reused a connection for the host of another listener makes a new one.
    out.text += "  http-request set-var(txn.sni) ssl_fc_sni,lower\n";
    out.find_listener(stage, frontend, "txn.sni", "txn.greeted");
    out.text += "  http-request return status 421 if { var(txn.listener) -m int ge 0 }"
                " !{ var(txn.listener),sub(txn.greeted) -m int eq 0 }\n";
  }
  for (std::size_t place = 0; place < frontend.listeners.size(); ++place)
    for (auto& rule : frontend.listeners[place].rules) {
      if (!can_be_written(rule)) continue;
      auto tests = out.test(fmt::format("var(txn.listener) -m int eq {}", place));
      tests += out.host_test("txn.host", rule.host);
      tests += out.request_tests(rule.when);
      out.add_rule(tests, rule.to);
    }
  return std::move(out.text);
}

std::string treatment_lines(const model::treatment& how) {
  using verb = model::header_change::verb;
  if (how.tcp) return "  mode tcp\n";
  if (how.refusal != 0) return fmt::format("  http-request return status {}\n", how.refusal);
  std::string out;
  if (auto limit = how.timeout_ms)
    out +=
        fmt::format("  timeout server {}ms\n", *limit == 0 ? longest_timeout_ms : std::min(*limit, longest_timeout_ms));
  if (how.cors) out += cors_lines(*how.cors);
  for (auto& change : how.headers) {
    if (!model::is_field_name(change.name)) continue;
    const std::string_view stage = change.of_response ? "http-after-response" : "http-request";
    if (change.what == verb::remove)
      out += fmt::format("  {} del-header {}\n", stage, change.name);
    else
      out += fmt::format("  {} {}-header {} {}\n", stage, change.what == verb::set ? "set" : "add", change.name,
                         verbatim(change.value));
  }
  // Unlike set-header, this also changes the authority of HTTP/2.
  if (!how.host.empty()) out += fmt::format("  http-request replace-header Host .* {}\n", verbatim(how.host));
  if (how.path) out += fmt::format("  http-request set-path {}\n", path_format(*how.path));
  if (how.redirect) out += redirect_lines(*how.redirect);
  return out;
}

namespace {

using policies::http_routes::path_match;
using route_entry = std::pair<const policies::http_routes::match, std::string>;

/// Like nginx, hosts with access restrictions match the decoded path with merged slashes, as backends read it.
constexpr std::string_view decoding_rules =
    "  http-request set-var(txn.decoded) path,url_dec,regsub(/+,/,g),bytes(0,{}),hex unless {{ path -m sub %00 }}\n"
    "  http-request set-var(txn.decoded,ifnotset) str(X)\n";
constexpr std::string_view undecodable_rule =
    "  http-request deny deny_status 400 if { var(txn.to) -m str undecodable }\n";

std::string decoded_path(const std::string& path) {
  std::string out;
  for (const char c : text::percent_decode(path).value_or(path))
    if (c != '/' || !out.ends_with('/')) out += c;
  return out;
}

/// A request is looked up as "<host>:<path in hexadecimal>.", and the longest key that this begins with wins. The
/// keys for decoded paths have two colons.
std::string route_map(const std::vector<const route_entry*>& routes, bool decoded) {
  // Routes are in the order in which they win.
  std::map<std::string, std::string> keys;
  for (const auto* route : routes) {
    const auto& what = route->first;
    const auto key = what.host + (decoded ? "::" + hexadecimal(decoded_path(what.path)) : ':' + hexadecimal(what.path));
    const auto backend = backend_name(route->second);
    if (decoded) keys.try_emplace(what.host + "::X", "undecodable");
    if (what.how != path_match::text) keys.try_emplace(key + '.', backend);
    if (what.how == path_match::segments) keys.try_emplace(key + hexadecimal("/"), backend);
    if (what.how == path_match::text) keys.try_emplace(key, backend);
  }
  std::string out;
  for (auto& [key, backend] : keys)
    out += fmt::format("{} {}\n", key, backend);
  return out;
}

std::string path_pattern(const policies::http_routes::match& what) {
  if (what.how == path_match::regex) return "(?i)" + what.path;
  std::string out;
  for (const char c : decoded_path(what.path))
    out += text::is_alnum(c) ? std::string(1, c) : "\\x" + hexadecimal({&c, 1});
  return out + (what.how == path_match::exact ? "\\z" : what.how == path_match::segments ? "(/|\\z)" : "");
}

/// The longest path wins, but "/(.*)" must not take the literal path "/api", which may belong to another namespace.
void sort_by_precedence(std::vector<const route_entry*>& routes) {
  std::map<std::string, std::size_t, std::less<>> longest; // The keys are the literal prefixes of the expressions.
  for (const auto* route : routes)
    if (const auto& what = route->first; what.how == path_match::regex) {
      auto& size = longest[text::lower(policies::http_routes::literal_prefix(what.path))];
      size = std::max(size, what.path.size());
    }
  std::map<const route_entry*, std::size_t> ranks;
  for (const auto* route : routes) {
    const auto path = text::lower(route->first.path);
    auto& rank = ranks[route] = path.size();
    for (std::size_t size = 0; route->first.how != path_match::regex && size < path.size(); ++size)
      if (const auto found = longest.find(std::string_view(path).substr(0, size)); found != longest.end())
        rank = std::max(rank, found->second + 1);
  }
  std::ranges::stable_sort(routes, std::greater{}, [&](const route_entry* route) {
    return std::tuple(route->first.how == path_match::exact, ranks[route], route->first.path.size());
  });
}

/// These lines also match the decoded path. All requests pass them, so only hosts with regular expressions get them.
std::string pattern_lines(const std::string& host, std::vector<const route_entry*> routes) {
  sort_by_precedence(routes);
  const auto variable = host.starts_with('*') ? "wildcard" : "host";
  const auto applies = (host.empty() ? "" : fmt::format("{{ var(txn.{}) -m str -- {} }} ", variable, host)) +
                       "!{ var(txn.to) -m found }";
  auto out = fmt::format("  http-request set-var(txn.text) path,url_dec,regsub(/+,/,g) if {0} !{{ path -m sub %00 }}\n"
                         "  http-request deny deny_status 400 if {0} !{{ var(txn.text) -m found }}\n",
                         applies);
  // The double negation turns an expression that exceeds its limit into a match, so that no route is skipped.
  for (const auto* route : routes)
    out += fmt::format("  http-request set-var(txn.to) str({}) if {} !{{ var(txn.text) -m reg {} }}\n",
                       backend_name(route->second), applies,
                       escaped_word("(*LIMIT_MATCH=100000)(?s)^(?!" + path_pattern(route->first) + ')'));
  return out;
}

/// The first line that applies decides, so that "never" overrides the lines below it. A canary without endpoints gets
/// no requests.
std::string canary_lines(const std::string& name, const policies::http_routes::route_options& options,
                         const policies::http_routes::canary_rule& rule) {
  using policies::http_routes::is_field_name;
  const auto main = backend_name(rule.replaces), canary = backend_name(name);
  std::string out;
  auto choose = [&](const std::string& backend, const std::string& condition) {
    out += fmt::format("  http-request set-var(txn.variant,ifnotset) str({}) if {{ var(txn.to) -m str {} }} {{ {} }}"
                       " {{ nbsrv({}) gt 0 }}\n",
                       backend, main, condition, canary);
  };
  auto always_or_never = [&](const std::string& sample) {
    choose(canary, sample + " -m str always");
    choose(main, sample + " -m str never");
  };
  if (rule.sticky && options.affinity && is_field_name(options.affinity->name))
    choose(canary, fmt::format("req.cook({}_canary) -m str {}", options.affinity->name, canary));
  if (is_field_name(rule.header)) {
    const auto sample = fmt::format("req.fhdr({})", rule.header);
    if (!rule.header_value.empty())
      choose(canary, sample + ",hex -m str " + hexadecimal(rule.header_value));
    else if (!rule.header_pattern.empty())
      choose(canary, sample + " -m reg " + escaped_word("(*LIMIT_MATCH=100000)(?:" + rule.header_pattern + ')'));
    else
      always_or_never(sample);
  }
  if (is_field_name(rule.cookie)) always_or_never(fmt::format("req.cook({})", rule.cookie));
  if (rule.weight > 0) choose(canary, fmt::format("rand({}) -m int lt {}", rule.total, rule.weight));
  return out;
}

} // namespace

route_lookup lookup_for(const routing_table& table) {
  std::map<std::string, std::vector<const route_entry*>> patterns;
  std::set<std::string> restricted;
  for (const auto& [what, to] : table.routes) {
    const auto found = table.backends.find(to);
    if (what.how == path_match::regex) patterns[what.host];
    if (found == table.backends.end()) continue;
    if (const auto& options = found->second.options; options && options->restricted) restricted.insert(what.host);
  }
  std::vector<const route_entry*> plain, decoded;
  for (const auto& route : table.routes) {
    const auto& host = route.first.host;
    if (host.empty() || policies::http_routes::is_host(host))
      (patterns.contains(host) ? patterns[host] : restricted.contains(host) ? decoded : plain).push_back(&route);
  }
  std::string exact, wildcard, any, canaries;
  for (const auto& [host, routes] : patterns)
    if (!routes.empty()) (host.empty() ? any : host.starts_with('*') ? wildcard : exact) += pattern_lines(host, routes);
  for (const auto& [name, backend] : table.backends)
    if (const auto& options = backend.options; options && options->canary)
      canaries += canary_lines(name, *options, *options->canary);
  if (!canaries.empty()) canaries += "  http-request set-var(txn.to) var(txn.variant)\n";
  auto look_up = [&](std::string_view key) {
    // Unlike `ifnotset`, a condition also skips the lookup.
    constexpr std::string_view line =
        "  http-request set-var(txn.to) {}{},.),map_beg(routes.map) unless {{ var(txn.to) -m found }}\n";
    return fmt::format(line, key, ",txn.path") +
           (decoded.empty() ? "" : fmt::format(line, key, ":,txn.decoded").append(undecodable_rule));
  };
  if (!decoded.empty()) exact += fmt::format(decoding_rules, policies::http_routes::path_bytes_max + 1);
  exact += look_up("var(txn.host),concat(:");
  wildcard.insert(0, "  http-request set-var(txn.wildcard) 'var(txn.host),regsub(^[^.]+,*)'"
                     " unless { var(txn.to) -m found }\n");
  return {exact + wildcard + look_up("var(txn.wildcard),concat(:") + any + look_up("str(:),concat(") + canaries,
          exact + canaries, route_map(plain, false) + route_map(decoded, true)};
}

} // namespace troupe::net::haproxy
