#include "net/haproxy/frontends.hpp"
#include "net/haproxy/options.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>

namespace troupe::net::haproxy {

namespace {

using policies::http_routes::path_match;
using route_entry = std::pair<const policies::http_routes::match, std::string>;

/// A request is looked up as "<host>:<path in hexadecimal>.", and the longest key that this begins with wins.
std::string route_map(const std::vector<const route_entry*>& routes) {
  // Routes are in the order in which they win.
  std::map<std::string, std::string> keys;
  for (const auto* route : routes) {
    const auto& what = route->first;
    auto key = what.host + ':' + hexadecimal(what.path), backend = backend_name(route->second);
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
  for (const char c : text::percent_decode(what.path).value_or(what.path))
    if (c != '/' || !out.ends_with("\\x2F"))
      out += text::is_alnum(c) ? std::string(1, c) : "\\x" + hexadecimal({&c, 1});
  return out + (what.how == path_match::exact ? "\\z" : what.how == path_match::segments ? "(/|\\z)" : "");
}

/// Like nginx, these lines match the decoded path with merged slashes, because backends also read a path that way.
std::string pattern_lines(const std::string& host, std::vector<const route_entry*> routes) {
  std::ranges::stable_sort(routes, std::greater{}, [](const route_entry* route) {
    return std::pair(route->first.how == path_match::exact, route->first.path.size());
  });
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

/// The first line that applies decides, so that "never" overrides the lines below it.
std::string canary_lines(const std::string& name, const policies::http_routes::route_options& options,
                         const policies::http_routes::canary_rule& rule) {
  using policies::http_routes::is_field_name;
  const auto main = backend_name(rule.replaces), canary = backend_name(name);
  std::string out;
  auto choose = [&](const std::string& backend, const std::string& condition) {
    out += fmt::format("  http-request set-var(txn.variant,ifnotset) str({}) if {{ var(txn.to) -m str {} }} {{ {} }}\n",
                       backend, main, condition);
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
  for (const auto& [what, to] : table.routes) {
    const auto found = table.backends.find(to);
    const auto* options = found != table.backends.end() && found->second.options ? &*found->second.options : nullptr;
    if (what.how == path_match::regex || (options != nullptr && options->restricted)) patterns[what.host];
  }
  std::vector<const route_entry*> plain;
  for (const auto& route : table.routes) {
    const auto& host = route.first.host;
    if (host.empty() || policies::http_routes::is_host(host))
      (patterns.contains(host) ? patterns[host] : plain).push_back(&route);
  }
  std::string exact, wildcard, any, canaries;
  for (const auto& [host, routes] : patterns)
    if (!routes.empty()) (host.empty() ? any : host.starts_with('*') ? wildcard : exact) += pattern_lines(host, routes);
  for (const auto& [name, backend] : table.backends)
    if (const auto& options = backend.options; options && options->canary)
      canaries += canary_lines(name, *options, *options->canary);
  if (!canaries.empty()) canaries += "  http-request set-var(txn.to) var(txn.variant)\n";
  auto look_up = [](std::string_view key) {
    return fmt::format("  http-request set-var(txn.to,ifnotset) {},txn.path,.),map_beg(routes.map)\n", key);
  };
  exact += look_up("var(txn.host),concat(:");
  return {exact + "  http-request set-var(txn.wildcard) 'var(txn.host),regsub(^[^.]+,*)'\n" + wildcard +
              look_up("var(txn.wildcard),concat(:") + any + look_up("str(:),concat(") + canaries,
          exact + canaries, route_map(plain)};
}

} // namespace troupe::net::haproxy
