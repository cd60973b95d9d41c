#include "policies/proxy/ingress/translation.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/networking_v1.hpp"
#include "policies/proxy/ingress/nginx_routes.hpp"
#include "policies/text/encoding.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::ingress {

namespace {

using http_routes::path_match;

/// HAProxy's start time grows with the square of the number of backends, and all Ingresses wait for it.
constexpr std::size_t ingress_backends_max = 1'000;

/// The proxy checks the resolved address too, but it cannot report an event.
bool is_allowed_external_name(std::string_view name) {
  if (!http_routes::is_host(name) || name == "localhost") return false;
  return !services::parse_address(name) ||
         !(name.starts_with("0.") || name.starts_with("127.") || name.starts_with("169.254."));
}

class translator {
public:
  translator(const api::object_table& all_services, const api::object_table& slices, const decoder& decode)
      : services_(all_services), lookup_(all_services, slices), decode_(decode) {}

  void add_rules(networkingv1::ingress ingress);
  void add_certificates(networkingv1::ingress ingress);
  void add_default(networkingv1::ingress ingress);
  void add_canary(networkingv1::ingress ingress);
  void add_redirects(networkingv1::ingress ingress);
  void add_aliases(networkingv1::ingress ingress);
  void report_annotations(networkingv1::ingress ingress);
  translation out;
  nginx_routes nginx;
  bool allows_external_names = true;

private:
  void complain(networkingv1::ingress ingress, std::string_view reason, std::string message) {
    out.problems.insert({ingress.key(), std::string(reason), std::move(message)});
  }
  bool valid_host(networkingv1::ingress ingress, std::string_view host);
  void add_route(networkingv1::ingress ingress, const http_routes::match& what, networkingv1::ingress_backend backend);
  std::string backend_name(networkingv1::ingress ingress, networkingv1::ingress_backend backend,
                           std::optional<http_routes::backend> custom = {}, std::string_view variant = {});
  void find_endpoints(networkingv1::ingress ingress, const api::object_key& key, const std::string& port_text,
                      http_routes::backend* to, int aliases = 0);
  void follow_external_name(networkingv1::ingress ingress, corev1::service service, std::int64_t port,
                            http_routes::backend* to, int aliases);
  void use_fallback_service(networkingv1::ingress ingress, http_routes::backend& to);
  std::string auth_backend(networkingv1::ingress ingress, const auth_server& server);

  const api::object_table& services_;
  service_lookup lookup_;
  const decoder& decode_;
  std::map<http_routes::match, api::object_key> owners_;
  std::map<api::object_key, std::size_t> backends_added_; ///< by Ingress
};

/// A backend that cannot be found has no endpoints: its requests must not get to another route.
std::string translator::backend_name(networkingv1::ingress ingress, networkingv1::ingress_backend backend,
                                     std::optional<http_routes::backend> custom, std::string_view variant) {
  const auto wanted = backend.service();
  if (!wanted) {
    if (auto annotation = api::string_at(ingress.document(), {"unenforcedAnnotation"}); !annotation.empty())
      complain(ingress, "AccessControlNotEnforced",
               fmt::format("requests get the status 503, because the annotation {} may restrict access and the "
                           "built-in proxy does not enforce it; use the ingress controller that it is meant for, or "
                           "remove it to serve all clients",
                           annotation));
    else
      complain(ingress, "UnsupportedBackend", "resource backends are not supported; use a Service");
    out.table.backends[""];
    return {};
  }
  const api::object_key key{std::string(ingress.ns()), std::string(wanted.name())};
  auto port_name = wanted.port().name();
  auto number = wanted.port().number();
  auto port_text = port_name.empty() ? std::to_string(number) : std::string(port_name);
  auto name = key.text() + ':' + port_text;
  if (custom) name += fmt::format(" {} {}", ingress.name(), variant);
  if (!out.table.backends.contains(name) && ++backends_added_[ingress.key()] > ingress_backends_max) {
    complain(ingress, "TooManyBackends",
             fmt::format("the Ingress names more than {} Service ports, so further paths get the status 503; split it",
                         ingress_backends_max));
    out.table.backends[""];
    return {};
  }
  auto [entry, fresh] = out.table.backends.try_emplace(name, std::move(custom).value_or(http_routes::backend{}));
  if (entry->second.treats.refusal != 0) return name;
  find_endpoints(ingress, key, port_text, fresh ? &entry->second : nullptr);
  if (fresh && entry->second.endpoints.empty() && entry->second.external_name.empty())
    use_fallback_service(ingress, entry->second);
  return name;
}

void translator::use_fallback_service(networkingv1::ingress ingress, http_routes::backend& to) {
  const auto* settings = nginx.settings_of(ingress.key());
  if (settings == nullptr || settings->fallback_service.empty() || settings->options.canary) return;
  const api::object_key key{std::string(ingress.ns()), settings->fallback_service};
  const auto service = services_.find(key);
  const auto ports = (service ? corev1::service(*service) : corev1::service()).spec().ports();
  find_endpoints(ingress, key, ports.empty() ? "" : std::to_string((*ports.begin()).port()), &to);
}

void translator::follow_external_name(networkingv1::ingress ingress, corev1::service service, std::int64_t port,
                                      http_routes::backend* to, int aliases) {
  if (!allows_external_names)
    return complain(
        ingress, "UnsupportedBackend",
        fmt::format("service \"{}\" is of type ExternalName, and ingress-deny-external-names is set", service.name()));
  constexpr int aliases_max = 8;
  auto name = service.spec().external_name();
  if (name.ends_with('.')) name.remove_suffix(1);
  if (aliases > aliases_max || !is_allowed_external_name(name))
    return complain(ingress, "UnsupportedBackend",
                    fmt::format("the externalName of service \"{}\" {}", service.name(),
                                aliases > aliases_max ? "leads to a loop" : "is invalid, loopback or link-local"));
  if (const auto labels = text::split(name, '.'); labels.size() > 2 && labels[2] == "svc") {
    const api::object_key target{std::string(labels[1]), std::string(labels[0])};
    // Other domains may belong to another cluster, so DNS decides about them.
    if (labels.size() == 3 || (labels.size() == 5 && name.ends_with(".cluster.local")))
      return find_endpoints(ingress, target, std::to_string(port), to, aliases);
  }
  if (to == nullptr) return;
  to->external_name = name;
  to->external_port = static_cast<std::uint16_t>(port);
}

/// If `to` is null, this only reports problems.
void translator::find_endpoints(networkingv1::ingress ingress, const api::object_key& key, const std::string& port_text,
                                http_routes::backend* to, int aliases) {
  out.services.insert(key);
  auto service = services_.find(key);
  if (!service) return complain(ingress, "ServiceNotFound", fmt::format("service \"{}\" not found", key.name));
  const auto port = lookup_.tcp_port(key, port_text);
  if (corev1::service(*service).spec().type() == "ExternalName" && (port || text::all_digits(port_text))) {
    // As in ingress-nginx, the Service need not list the port, and a numeric targetPort replaces it.
    auto number = port ? api::int_at(port.document(), {"targetPort"}) : text::leading_number<std::int64_t>(port_text);
    if (number == 0) number = port.port();
    if (to != nullptr && port.app_protocol() == "kubernetes.io/h2c") to->http2 = true;
    return follow_external_name(ingress, *service, number, to, aliases + 1);
  }
  if (!port)
    return complain(ingress, "ServicePortNotFound",
                    fmt::format("service \"{}\" has no TCP port {}", key.name, port_text));
  if (to != nullptr) {
    auto found = lookup_.backend_of(key, port, ingress.key().text());
    to->endpoints = std::move(found.endpoints);
    to->http2 = to->http2 || found.http2;
  }
  if (lookup_.exhausted(ingress.key().text())) complain(ingress, "TooManyEndpoints", std::string(too_many_endpoints));
}

std::string translator::auth_backend(networkingv1::ingress ingress, const auth_server& server) {
  auto name = "auth " + ingress.key().text();
  auto [entry, fresh] = out.table.backends.try_emplace(name);
  if (!fresh) return name;
  auto& options = entry->second.options.emplace();
  options.owner = ingress.key().text();
  if (server.tls) options.tls = {{}, {}, server.host, true};
  const auto labels = text::split(server.host, '.');
  const bool is_service = labels.size() > 2 && labels[2] == "svc";
  if (!allows_external_names && (!is_service || labels[1] != ingress.ns())) {
    complain(ingress, "UnsupportedBackend",
             "requests get the status 500, because ingress-deny-external-names is set and auth-url names neither a "
             "Service in this namespace nor the Ingress's own host");
  } else if (is_service) {
    find_endpoints(ingress, {std::string(labels[1]), std::string(labels[0])}, std::to_string(server.port),
                   &entry->second);
  } else {
    options.remote_host = server.host;
    options.remote_port = server.port;
  }
  return name;
}

bool translator::valid_host(networkingv1::ingress ingress, std::string_view host) {
  if (host.empty() || http_routes::is_host(host)) return true;
  complain(ingress, "InvalidHost", fmt::format("\"{}\" is not a valid hostname", text::first_bytes(host, 253)));
  return false;
}

void translator::add_route(networkingv1::ingress ingress, const http_routes::match& what,
                           networkingv1::ingress_backend backend) {
  auto [owner, fresh] = owners_.try_emplace(what, ingress.key());
  if (fresh) {
    auto custom = nginx.backend_for(ingress.key(), what);
    if (nginx.exceeds_host_rule_limit(ingress.key()))
      complain(ingress, "IngressTooLarge",
               fmt::format("its paths get more than {} rules from the server-snippets of other Ingresses, so further "
                           "ones get the status 503; split this Ingress",
                           nginx_routes::inherited_rules_max));
    std::string variant;
    if (custom && custom->options) {
      auto& options = *custom->options;
      const auto* settings = nginx.settings_of(ingress.key());
      if (options.external && settings != nullptr && !settings->auth.is_served_for(what.host))
        options.external->backend = auth_backend(ingress, settings->auth);
      // Routes share a backend unless their options can differ.
      variant = fmt::format("{} {} {} {}", custom->treats.refusal, options.https_only,
                            options.client || !options.path_rules.empty() ? what.host : "",
                            options.external ? options.external->backend : "");
      if (options.rewrite || options.affinity || what.path.starts_with("/.well-known/"))
        variant += fmt::format(" {} {}", static_cast<int>(what.how), what.path);
    }
    out.table.routes[what] = backend_name(ingress, backend, std::move(custom), variant);
  } else if (owner->second != ingress.key()) {
    // The other one may be in a namespace that the reader of the event must not see.
    auto other = owner->second.ns == ingress.ns() ? fmt::format("the older ingress \"{}\"", owner->second.name)
                                                  : std::string("an older ingress in another namespace");
    bool fallback = what.how == path_match::text && what.path.empty();
    complain(ingress, "RouteConflict",
             fmt::format("{} of {} is served by {}",
                         fallback ? "the default backend" : "the path " + (what.path.empty() ? "/" : what.path),
                         what.host.empty() ? "all hosts" : what.host, other));
  }
}

void translator::add_rules(networkingv1::ingress ingress) {
  const auto fallback = ingress.spec().default_backend();
  for (const auto rule : ingress.spec().rules()) {
    auto host = rule.host();
    if (!valid_host(ingress, host)) continue;
    for (const auto path : rule.http().paths()) {
      auto what = nginx.match_of(ingress.key(), std::string(host), path);
      if (what.path.size() <= http_routes::path_bytes_max)
        add_route(ingress, what, path.backend());
      else
        complain(ingress, "PathTooLong",
                 fmt::format("the path {}… has more than {} bytes", text::first_bytes(what.path, 40),
                             http_routes::path_bytes_max));
    }
    if (fallback && !host.empty()) add_route(ingress, {std::string(host), {}, path_match::text}, fallback);
  }
}

/// An ingress with rules has its default backend for its own hosts: that others get another one is no conflict.
void translator::add_default(networkingv1::ingress ingress) {
  const http_routes::match rest{{}, {}, path_match::text};
  const auto fallback = ingress.spec().default_backend();
  if (fallback && (!owners_.contains(rest) || ingress.spec().rules().empty())) add_route(ingress, rest, fallback);
}

/// A canary takes over the options of the main route, which gets a backend of its own for the proxy to recognize.
void translator::add_canary(networkingv1::ingress ingress) {
  const auto* settings = nginx.settings_of(ingress.key());
  if (settings == nullptr || !settings->options.canary) return;
  for (const auto rule : ingress.spec().rules())
    for (const auto path : rule.http().paths()) {
      const auto what = nginx.match_of(ingress.key(), std::string(rule.host()), path);
      const auto route = fmt::format("route {} {} {}", what.host, static_cast<int>(what.how), what.path);
      auto owner = owners_.find(what);
      // A main Ingress without annotations has literal paths, also on a host with regular expressions.
      if (owner == owners_.end()) owner = owners_.find(nginx.match_of({}, what.host, path));
      if (owner == owners_.end() || owner->second.ns != ingress.ns() || out.table.backends.contains(route)) {
        complain(ingress, "CanaryNotUsed",
                 fmt::format("the path {} of {} needs a main Ingress in this namespace that has no other canary",
                             what.path.empty() ? "/" : what.path, what.host.empty() ? "all hosts" : what.host));
        continue;
      }
      auto& main_name = out.table.routes.at(owner->first);
      if (main_name.empty() || ++backends_added_[ingress.key()] > ingress_backends_max) continue;
      auto canary = out.table.backends.at(main_name);
      main_name = route;
      out.table.backends[route] = canary;
      canary.endpoints.clear();
      canary.external_name.clear();
      auto& options = canary.options ? *canary.options : canary.options.emplace();
      options.owner = ingress.key().text();
      options.canary = settings->options.canary;
      if (options.canary) options.canary->replaces = route;
      if (settings->options.affinity) options.affinity = settings->options.affinity;
      if (settings->disabled) canary.treats.refusal = 503;
      backend_name(ingress, path.backend(), std::move(canary), route);
    }
}

/// These routes yield to all that Ingresses declare.
void translator::add_redirects(networkingv1::ingress ingress) {
  const auto* settings = nginx.settings_of(ingress.key());
  if (settings == nullptr || settings->disabled) return;
  auto add = [&](const http_routes::match& what, std::int64_t status, http_routes::text_template location) {
    if (!owners_.try_emplace(what, ingress.key()).second) return;
    const auto name = fmt::format("redirect {} {}", what.host, static_cast<int>(what.how));
    auto& options = out.table.backends[name].options.emplace();
    options.owner = ingress.key().text();
    options.redirect_status = status;
    options.redirect = std::move(location);
    out.table.routes[what] = name;
  };
  std::set<std::string> hosts;
  const auto& own = settings->options;
  for (const auto rule : ingress.spec().rules()) {
    if (hosts.size() >= ingress_backends_max / 2) break;
    const auto& host = *hosts.emplace(rule.host()).first;
    if (rule.http()) continue;
    // A rule without paths needs no Service to redirect its host.
    if (own.redirect_status != 0) add({host, "", path_match::text}, own.redirect_status, own.redirect);
    if (own.rewrite && own.rewrite->redirects) add({host, "", path_match::text}, 302, own.rewrite->target);
  }
  for (const auto& host : hosts) {
    if (!settings->app_root.empty()) add({host, "/", path_match::exact}, 302, settings->app_root);
    const auto other = host.starts_with("www.") ? host.substr(4) : "www." + host;
    if (settings->www_redirect && !host.empty() && http_routes::is_host(other) && !nginx.has_host(other))
      add({other, "", path_match::segments}, 308, {{"scheme", true}, {"://" + host}, {"request_uri", true}});
  }
}

/// An alias gets the routes that the namespace has on the host, unless an Ingress declares it as a host.
void translator::add_aliases(networkingv1::ingress ingress) {
  const auto* settings = nginx.settings_of(ingress.key());
  if (settings == nullptr || ingress.spec().rules().empty()) return;
  const std::string host((*ingress.spec().rules().begin()).host());
  std::size_t added = 0;
  for (const auto& alias : settings->aliases) {
    const auto next = out.table.routes.lower_bound({alias, "", path_match::exact});
    if (nginx.has_host(alias) || (next != out.table.routes.end() && next->first.host == alias)) {
      complain(ingress, "RouteConflict", fmt::format("the alias {} is ignored, because it is already served", alias));
      continue;
    }
    // An alias gets all routes or none, because a missing route could be one that restricts access.
    if (added >= ingress_backends_max)
      return complain(ingress, "IngressTooLarge", fmt::format("the aliases from {} on are ignored", alias));
    for (auto at = owners_.lower_bound({host, "", path_match::exact}); at != owners_.end() && at->first.host == host;
         ++at, ++added)
      if (at->second.ns == ingress.ns())
        out.table.routes[{alias, at->first.path, at->first.how}] = out.table.routes.at(at->first);
  }
}

void translator::report_annotations(networkingv1::ingress ingress) {
  if (const auto* settings = nginx.settings_of(ingress.key()))
    for (const auto& [reason, message] : settings->problems)
      complain(ingress, reason, message);
}

/// Undoes what `served_copy` did to the spec for nodes of earlier releases.
api::object_ptr with_original_spec(const api::object_ptr& served) {
  const auto* spec = api::find(served->body(), {"nginx", "spec"});
  if (spec == nullptr) return served;
  auto body = served->body();
  body["spec"] = *spec;
  body.erase("unenforcedAnnotation");
  return api::object::make(std::move(body));
}

void translator::add_certificates(networkingv1::ingress ingress) {
  std::string_view for_rules; // The first Secret without hosts gets those of all rules.
  for (const auto entry : ingress.spec().tls()) {
    auto secret_name = entry.secret_name();
    if (secret_name.empty()) continue;
    auto* secret = api::object_at(ingress.document(), {"secrets", secret_name});
    if (!secret) {
      complain(ingress, "SecretNotFound", fmt::format("secret \"{}\" not found or unreadable", secret_name));
      continue;
    }
    std::set<std::string_view> hosts;
    for (const auto host : entry.hosts())
      hosts.insert(host);
    if (hosts.empty() && !for_rules.empty()) {
      if (secret_name != for_rules)
        complain(ingress, "CertificateConflict",
                 fmt::format("secret \"{}\" is not used, because it lists no hosts and secret \"{}\" comes first",
                             secret_name, for_rules));
      continue;
    }
    if (hosts.empty()) {
      for_rules = secret_name;
      for (const auto rule : ingress.spec().rules())
        hosts.insert(rule.host());
    }
    if (hosts.empty()) hosts.insert("");
    auto name = fmt::format("{}/{}", ingress.ns(), secret_name);
    for (auto host : hosts) {
      if (!valid_host(ingress, host)) continue;
      if (out.table.tls_hosts.try_emplace(std::string(host), name).first->second != name) {
        complain(ingress, "CertificateConflict",
                 fmt::format("secret \"{}\" is not used for {}, which already has another certificate", secret_name,
                             host.empty() ? "other hosts" : host));
        continue;
      }
      out.certificate_users[name].insert(ingress.key());
      if (!out.table.certificates.contains(name))
        out.table.certificates[name] = {decode_(api::string_at(*secret, {"tls.crt"})),
                                        decode_(api::string_at(*secret, {"tls.key"}))};
    }
  }
}

} // namespace

translation translate(const api::object_table& served, const api::object_table& services,
                      const api::object_table& slices, const decoder& decode, bool external_names) {
  std::vector<api::object_ptr> by_age;
  for (auto& ingress : served)
    by_age.push_back(with_original_spec(ingress));
  std::ranges::stable_sort(by_age, {}, [](auto& x) { return metav1::object_meta(x->metadata()).creation_timestamp(); });
  translator all(services, slices, decode);
  all.allows_external_names = external_names;
  for (auto& ingress : by_age)
    all.nginx.add(*ingress, decode);
  std::vector<api::object_ptr> canaries;
  std::erase_if(by_age, [&](auto& ingress) {
    all.report_annotations(*ingress);
    const auto* settings = all.nginx.settings_of(ingress->key());
    const bool canary = settings != nullptr && settings->options.canary;
    if (canary) canaries.push_back(ingress);
    return canary;
  });
  for (auto& ingress : by_age) {
    all.add_rules(*ingress);
    all.add_certificates(*ingress);
  }
  // An ingress that has nothing but a default backend is meant for all hosts, and goes first.
  for (bool with_rules : {false, true})
    for (auto& ingress : by_age)
      if (networkingv1::ingress(*ingress).spec().rules().empty() != with_rules) all.add_default(*ingress);
  for (auto& ingress : canaries)
    all.add_canary(*ingress);
  for (auto& ingress : by_age)
    all.add_redirects(*ingress);
  for (auto& ingress : by_age)
    all.add_aliases(*ingress);
  return std::move(all.out);
}

corev1::service_port service_lookup::tcp_port(const api::object_key& service, std::string_view name_or_number) {
  auto [known, fresh] = ports_.try_emplace(service);
  if (const auto object = fresh ? services_.find(service) : nullptr) {
    // A port's name may consist of digits, but a reference to a name may not. Such names are skipped.
    for (const auto port : corev1::service(*object).spec().ports()) {
      if (services::port_protocol(port) != "TCP") continue;
      known->second.emplace(std::to_string(port.port()), port);
      auto name = port.name();
      if (name.find_first_not_of("0123456789") != name.npos) known->second.emplace(name, port);
    }
  }
  auto found = known->second.find(name_or_number);
  return found == known->second.end() ? corev1::service_port() : found->second;
}

http_routes::backend service_lookup::backend_of(const api::object_key& service, corev1::service_port port,
                                                const std::string& route) {
  if (indexed_.insert(service.ns).second)
    for (auto& slice : slices_.in_namespace(service.ns))
      slices_of_[services::service_of_slice(*slice)].push_back(slice);
  const auto object = services_.find(service);
  const auto family = object ? services::primary_family_of(*object) : text::ip_family::ipv4;
  auto& index = endpoints_.try_emplace(service, slices_of_[service], "", std::nullopt, family).first->second;
  auto& used = used_[route];
  const auto room = used < route_endpoints_max ? route_endpoints_max - used : 1;
  auto endpoints = index.of(port.name(), "TCP", room).cluster;
  used += endpoints.size();
  return {std::move(endpoints), port.app_protocol() == "kubernetes.io/h2c"};
}

} // namespace troupe::policies::ingress
