#include "net/haproxy/frontends.hpp"
#include "net/haproxy/options.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::net::haproxy {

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
    constexpr std::string_view line = "  http-request set-var(txn.to,ifnotset) {}{},.),map_beg(routes.map)\n";
    return fmt::format(line, key, ",txn.path") +
           (decoded.empty() ? "" : fmt::format(line, key, ":,txn.decoded").append(undecodable_rule));
  };
  if (!decoded.empty()) exact += fmt::format(decoding_rules, policies::http_routes::path_bytes_max + 1);
  exact += look_up("var(txn.host),concat(:");
  return {exact + "  http-request set-var(txn.wildcard) 'var(txn.host),regsub(^[^.]+,*)'\n" + wildcard +
              look_up("var(txn.wildcard),concat(:") + any + look_up("str(:),concat(") + canaries,
          exact + canaries, route_map(plain, false) + route_map(decoded, true)};
}

} // namespace troupe::net::haproxy
