#include "policies/proxy/ingress/nginx_routes.hpp"
#include <algorithm>

namespace troupe::policies::ingress {

namespace {

bool covers(const std::set<std::string>& hosts, const std::string& host) {
  const auto dot = host.find('.');
  return hosts.contains(host) || (dot != std::string::npos && hosts.contains('*' + host.substr(dot)));
}

} // namespace

void nginx_routes::add(const api::object& served, const decoder& decode) {
  const auto spec = networkingv1::ingress(served).spec();
  if (auto settings = read_nginx_settings(served, decode)) {
    const bool canary = settings->options.canary.has_value();
    settings_.emplace(served.key(), std::move(*settings));
    if (canary) return;
  }
  for (const auto rule : spec.rules())
    add_host(served.key(), std::string(rule.host()), rule);
  if (spec.rules().empty()) add_host(served.key(), "", {});
  // A wildcard certificate must not redirect the hosts of other Ingresses, which may be behind a TLS proxy.
  std::set<std::string> listed;
  bool all_hosts = false;
  for (const auto entry : spec.tls()) {
    all_hosts = all_hosts || entry.hosts().empty();
    for (const auto host : entry.hosts())
      listed.emplace(host);
  }
  for (const auto rule : spec.rules())
    if (std::string host(rule.host()); all_hosts || covers(listed, host)) tls_hosts_.insert(std::move(host));
}

void nginx_routes::add_host(const api::object_key& ingress, const std::string& host, networkingv1::ingress_rule rule) {
  auto& shared = hosts_[host];
  if (shared.first_namespace.empty()) shared.first_namespace = ingress.ns;
  auto* own = settings_of(ingress);
  if (own == nullptr) return;
  for (const auto path : rule.http().paths()) {
    const auto& rewrite = own->options.rewrite;
    if (own->regex || (rewrite && rewrite->target != http_routes::text_template{{std::string(path.path())}}))
      shared.regex_namespaces.insert(ingress.ns);
  }
  if (!own->host_rules.empty()) shared.rules_from[ingress.ns].insert(ingress);
  if (!own->wants_client_auth) return;
  shared.client_auth_namespaces.insert(ingress.ns);
  if (!shared.client_auth_from) shared.client_auth_from = ingress;
  const auto &first = settings_.at(*shared.client_auth_from).options.client, &wanted = own->options.client;
  if (host.empty() || host.starts_with('*'))
    own->disable("AccessControlNotEnforced", "client certificates need rules with a host that is not a wildcard");
  else if (!first || !wanted || first->ca_pem != wanted->ca_pem || first->crl_pem != wanted->crl_pem)
    own->disable("AccessControlNotEnforced", "an older Ingress sets another client CA for " + host);
}

nginx_settings* nginx_routes::settings_of(const api::object_key& ingress) {
  const auto found = settings_.find(ingress);
  return found == settings_.end() ? nullptr : &found->second;
}

http_routes::match nginx_routes::match_of(const api::object_key& ingress, const std::string& host,
                                          networkingv1::http_ingress_path path) {
  using http_routes::path_match;
  const auto type = path.path_type().value_or("");
  auto text = path.path().empty() ? "/" : path.path();
  const auto* own = settings_of(ingress);
  const auto shared = hosts_.find(host);
  // As in ingress-nginx, one Ingress turns all paths of its host into regular expressions, but only in its namespace.
  if (own != nullptr && own->oversized)
    return http_routes::match_of(host, http_routes::literal_prefix(text), path_match::text);
  if (own != nullptr && shared != hosts_.end() && shared->second.regex_namespaces.contains(ingress.ns))
    return {host, std::string(text), path_match::regex};
  const auto how = type == "Exact" ? path_match::exact : type == "Prefix" ? path_match::segments : path_match::text;
  // Another controller may read it as a regular expression, so everything that it could match is disabled.
  if (own != nullptr && own->disabled && how == path_match::text) text = http_routes::literal_prefix(text);
  return http_routes::match_of(host, text, how);
}

/// Client certificates apply to a whole host, but a namespace cannot impose them on one that had the host earlier.
bool nginx_routes::apply_client_auth(const api::object_key& ingress, const std::string& host,
                                     http_routes::route_options& to) {
  const auto found = hosts_.find(host);
  if (!to.client && found != hosts_.end()) {
    const auto& shared = found->second;
    const auto& namespaces = shared.client_auth_namespaces;
    if (!shared.client_auth_from || (!namespaces.contains(ingress.ns) && !namespaces.contains(shared.first_namespace)))
      return true;
    const auto& source = settings_.at(*shared.client_auth_from);
    to.client = source.options.client;
    to.restricted = true;
    // The CA of a third namespace must not grant access.
    if (source.disabled || (shared.client_auth_from->ns != ingress.ns && namespaces.contains(ingress.ns)) ||
        (shared.client_auth_from->ns != ingress.ns && shared.client_auth_from->ns != shared.first_namespace))
      return false;
  }
  if (to.client) to.client->host = host;
  return !to.client || !host.empty();
}

/// As in ingress-nginx, a server-snippet covers all paths of its host, but here only those of its namespace.
bool nginx_routes::apply_host_rules(const api::object_key& ingress, const std::string& host,
                                    http_routes::route_options& to) {
  const auto shared = hosts_.find(host);
  if (shared == hosts_.end()) return true;
  const auto source = shared->second.rules_from.find(ingress.ns);
  if (source == shared->second.rules_from.end()) return true;
  std::vector<http_routes::path_rule> rules;
  for (const auto& other : source->second) {
    if (other == ingress) continue;
    const auto& more = settings_.at(other).host_rules;
    inherited_rules_[ingress] += more.size();
    if (exceeds_host_rule_limit(ingress)) return false;
    rules.insert(rules.end(), more.begin(), more.end());
  }
  // A rewrite must come before every denial, which could otherwise miss its target.
  to.path_rules.insert(to.path_rules.begin(), rules.begin(), rules.end());
  std::ranges::stable_partition(to.path_rules, [](const auto& rule) { return rule.status == 0; });
  return true;
}

bool nginx_routes::exceeds_host_rule_limit(const api::object_key& ingress) const {
  const auto found = inherited_rules_.find(ingress);
  return found != inherited_rules_.end() && found->second > inherited_rules_max;
}

std::optional<http_routes::backend> nginx_routes::backend_for(const api::object_key& ingress,
                                                              const http_routes::match& route) {
  const auto* own = settings_of(ingress);
  auto out = own != nullptr ? own->backend : http_routes::backend{};
  auto options = own != nullptr ? own->options : http_routes::route_options{};
  options.owner = ingress.text();
  // A certificate authority must reach its challenges over HTTP and without credentials.
  const bool challenge = route.path.starts_with("/.well-known/acme-challenge");
  const bool usable =
      challenge || (apply_client_auth(ingress, route.host, options) && apply_host_rules(ingress, route.host, options));
  if (!usable || (own != nullptr && own->disabled)) {
    out = {};
    out.treats.refusal = 503;
    auto& closed = out.options.emplace();
    closed.owner = options.owner;
    closed.restricted = options.restricted;
    return out;
  }
  if (own == nullptr && !options.client && options.path_rules.empty()) return std::nullopt;
  const bool has_tls = covers(tls_hosts_, route.host);
  options.https_only = !challenge && (options.https_only || (own != nullptr && own->tls_redirect && has_tls));
  if (challenge) {
    options.basic.reset();
    options.external.reset();
    options.client.reset();
    options.path_rules.clear();
    // cert-manager can add its path to an Ingress whose rewrite-target is meant for the other paths.
    if (route.path.find('(') == std::string::npos) options.rewrite.reset();
  }
  const bool regex = route.how == http_routes::path_match::regex;
  if (options.rewrite && regex && options.rewrite->target != http_routes::text_template{{route.path}})
    options.rewrite->pattern = route.path;
  else
    options.rewrite.reset();
  if (auto& cookie = options.affinity; cookie && !regex && route.path.size() > 1 &&
                                       route.path.find(';') == std::string::npos &&
                                       (cookie->attributes.empty() || !cookie->attributes[0].starts_with("Path=")))
    cookie->attributes.push_back("Path=" + route.path);
  out.options = std::move(options);
  return out;
}

} // namespace troupe::policies::ingress
