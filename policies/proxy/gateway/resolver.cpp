#include "policies/proxy/gateway/resolver.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/meta_v1.hpp"
#include "policies/proxy/gateway/entrance.hpp"
#include "policies/proxy/gateway/route_rule.hpp"
#include "policies/proxy/interface/routes.hpp"
#include "policies/proxy/interface/routing_table.hpp"
#include <algorithm>
#include <utility>

namespace troupe::policies::gateway {

namespace {

bool admits_namespace(const cluster_view& view, const api::object& gateway, const resolved_listener& listener,
                      std::string_view ns) {
  auto from = api::string_at(*listener.spec, {"allowedRoutes", "namespaces", "from"}, "Same");
  if (from != "Selector") return from == "All" || (from == "Same" && ns == gateway.ns());
  auto selector =
      api::label_selector::from_document(api::object_at(*listener.spec, {"allowedRoutes", "namespaces", "selector"}));
  auto found = view(namespaces_type).find({"", std::string(ns)});
  return selector && found && selector->matches(found->labels());
}

std::set<std::string_view> hosts_at(const resolved_listener& listener, const resolved_route& route) {
  auto& names = list_at(route.object->spec(), {"hostnames"});
  if (names.empty() || listener.speaks == http_routes::protocol::tcp) return {listener.hostname};
  std::set<std::string_view> out;
  for (auto& name : names)
    if (name.is_string() && http_routes::is_host(name.get_string()))
      if (auto common = common_hosts(listener.hostname, name.get_string())) out.insert(*common);
  return out;
}

/// The proxy has a rule for each combination of listener, hostname, match and backend.
constexpr std::size_t route_combinations_max = 10'000;

std::size_t combinations_per_host(const resolved_route& route) {
  std::size_t sum = 0;
  for (auto& rule : list_at(route.object->spec(), {"rules"}))
    sum += std::max<std::size_t>(1, list_at(rule, {"matches"}).size()) *
           std::max<std::size_t>(1, list_at(rule, {"backendRefs"}).size());
  return std::max<std::size_t>(1, sum);
}

/// Adds the route to the listeners that the reference means and that take it.
objection attach(const cluster_view& view, const resolved_route& route, std::size_t place, const json::value& ref,
                 resolved_gateway& gateway, std::size_t& hosts_left) {
  bool meant = false, allowed = false;
  std::vector<std::pair<resolved_listener*, std::set<std::string_view>>> attached;
  std::size_t host_count = 0;
  for (auto& listener : gateway.listeners) {
    if (api::string_at(ref, {"sectionName"}, listener.name) != listener.name ||
        api::int_at(ref, {"port"}, listener.port) != listener.port)
      continue;
    meant = true;
    if (std::ranges::count(listener.kinds, route.kind.kind) == 0 ||
        !admits_namespace(view, *gateway.object, listener, route.object->ns()))
      continue;
    allowed = true;
    auto hosts = hosts_at(listener, route);
    if (hosts.empty()) continue;
    host_count += hosts.size();
    attached.emplace_back(&listener, std::move(hosts));
  }
  if (!meant) return {"NoMatchingParent", "the Gateway has no listener with this name and port"};
  if (!allowed) return {"NotAllowedByListeners", "no listener accepts routes of this kind from this namespace"};
  if (attached.empty()) return {"NoMatchingListenerHostname", "no listener matches any of the route's hostnames"};
  if (host_count > hosts_left)
    return {"UnsupportedValue", "the route has more than " + std::to_string(route_combinations_max) +
                                    " combinations of listener, hostname, match and backend; split it"};
  hosts_left -= host_count;
  for (auto& [listener, hosts] : attached)
    listener->routes[place] = std::move(hosts);
  return {};
}

bool needs_tls(const cluster_view& view, const api::object_key& service, std::string_view port_name) {
  for (auto& policy : view(backend_tls_type).in_namespace(service.ns))
    for (auto& target : list_at(policy->spec(), {"targetRefs"}))
      if (api::string_at(target, {"kind"}) == "Service" && api::string_at(target, {"name"}) == service.name &&
          api::string_at(target, {"sectionName"}, port_name) == port_name)
        return true;
  return false;
}

/// Our own class comes back when it is deleted, and its Gateways keep their addresses meanwhile.
std::vector<api::object_ptr> abandoned_services(const cluster_view& view, const resolution& resolved) {
  std::vector<api::object_ptr> out;
  for (auto& each : view(gateways_type)) {
    if (resolved.gateways.contains(each->key()) || api::string_at(each->spec(), {"gatewayClassName"}) == own_class_name)
      continue;
    auto service = view(services_type).find(service_key(*each));
    const metav1::owner_reference owner = service ? service->controller_owner() : nullptr;
    if (owner && owner.uid() == each->uid() && !service->deleting() &&
        service->labels().contains(services::node_proxy_label))
      out.push_back(service);
  }
  return out;
}

std::vector<resolved_route> routes_by_age(const cluster_view& view) {
  std::map<std::string, resolved_route> sorted;
  for (auto& kind : route_kinds)
    for (auto& object : view(kind.type())) {
      std::string order(api::string_at(object->metadata(), {"creationTimestamp"}));
      auto& route = sorted[order.append(object->key().text()).append(" ").append(kind.kind)];
      route.object = object;
      route.kind = kind;
    }
  std::vector<resolved_route> out;
  for (auto& each : sorted)
    out.push_back(std::move(each.second));
  return out;
}

} // namespace

std::vector<api::group_resource> followed_types(const std::function<bool(const api::group_resource&)>& is_installed) {
  if (!is_installed(classes_type) || !is_installed(gateways_type)) return {};
  std::vector<api::group_resource> out{classes_type,  gateways_type, grants_type,    backend_tls_type,
                                       services_type, secrets_type,  namespaces_type};
  for (auto& each : route_kinds)
    out.push_back(each.type());
  std::erase_if(out, [&](auto& type) { return !is_installed(type); });
  return out;
}

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (char c : text.substr(0, 253))
    out += c >= ' ' && c <= '~' ? c : '?';
  return out + '"';
}

std::optional<std::string_view> common_hosts(std::string_view one, std::string_view other) noexcept {
  auto covers = [](std::string_view wide, std::string_view narrow) {
    return wide.empty() || wide == narrow || (wide.starts_with("*.") && narrow.ends_with(wide.substr(1)));
  };
  if (covers(one, other)) return other;
  if (covers(other, one)) return one;
  return std::nullopt;
}

void objection::raise(std::string_view why, std::string text) {
  if (!*this) *this = {std::string(why), std::move(text)};
}

bool resolver::is_granted(const cluster_view& view, std::string_view from_kind, std::string_view from_ns,
                          std::string_view to_kind, const api::object_key& to) {
  if (from_ns == to.ns) return true;
  auto is_source = [&](const json::value& from) {
    return api::string_at(from, {"group"}) == group && api::string_at(from, {"kind"}) == from_kind &&
           api::string_at(from, {"namespace"}) == from_ns;
  };
  auto is_target = [&](const json::value& target) {
    return api::string_at(target, {"group"}).empty() && api::string_at(target, {"kind"}) == to_kind &&
           api::string_at(target, {"name"}, to.name) == to.name;
  };
  for (auto& grant : view(grants_type).in_namespace(to.ns))
    if (std::ranges::any_of(list_at(grant->spec(), {"from"}), is_source) &&
        std::ranges::any_of(list_at(grant->spec(), {"to"}), is_target))
      return true;
  return false;
}

/// Without a grant nothing is told of another namespace, not even what exists there.
objection resolver::judge_backend(const cluster_view& view, const resolved_route& route, const json::value& ref) {
  const api::object_key key{std::string(api::string_at(ref, {"namespace"})),
                            std::string(api::string_at(ref, {"name"}))};
  const auto name = "the Service " + in_quotes(key.text());
  if (!api::string_at(ref, {"group"}).empty() || api::string_at(ref, {"kind"}, "Service") != "Service")
    return {"InvalidKind", "the backend " + in_quotes(key.name) + " is not a Service"};
  if (!is_granted(view, route.kind.kind, route.object->ns(), "Service", key))
    return {"RefNotPermitted", "no ReferenceGrant allows the use of " + name};
  services_.insert(key);
  auto service = view(services_type).find(key);
  if (!service) return {"BackendNotFound", name + " does not exist"};
  const corev1::service_spec spec = service->spec();
  if (spec.type() == "ExternalName") return {"InvalidKind", name + " is of type ExternalName, which has no endpoints"};
  const auto number = api::int_at(ref, {"port"});
  for (const auto port : spec.ports()) {
    if (port.port() != number || services::port_protocol(port) != "TCP") continue;
    const bool http = route.kind.kind == "HTTPRoute" || route.kind.kind == "GRPCRoute";
    if ((http && port.app_protocol() == "kubernetes.io/wss") || needs_tls(view, key, port.name()))
      return {"UnsupportedProtocol", name + " requires TLS, which is not supported for backends"};
    return {};
  }
  return {"BackendNotFound", name + " has no TCP port " + std::to_string(number)};
}

void resolver::read_rules(const cluster_view& view, resolved_route& route) {
  for (auto& rule : list_at(route.object->spec(), {"rules"}))
    route.rules.push_back(rule);
  if (route.rules.empty()) route.rules.emplace_back(json::object());
  for (std::size_t i = 0; i < route.rules.size(); ++i) {
    auto& rule = route.rules[i];
    auto complaint = read_rule(route.kind.kind, rule).complaint;
    if (complaint.empty())
      route.has_valid_rule = true;
    else if (route.complaint.empty())
      route.complaint = "spec.rules[" + std::to_string(i) + "]: " + complaint;
    if (!api::array_at(rule, {"backendRefs"})) continue;
    for (auto& ref : rule.get_object()["backendRefs"].get_array()) {
      if (!ref.is_object()) ref = json::object();
      if (api::string_at(ref, {"namespace"}).empty()) ref.get_object()["namespace"] = route.object->ns();
      auto wrong = judge_backend(view, route, ref);
      ref.get_object()["resolved"] = !wrong;
      route.unresolved.raise(wrong.reason, std::move(wrong.message));
    }
  }
}

resolution resolver::resolve(const cluster_view& view) {
  secrets_before_ = std::exchange(secrets_, {});
  services_.clear();
  resolution out;
  for (auto& each : view(classes_type))
    if (api::string_at(each->spec(), {"controllerName"}) == controller_name) out.classes.push_back(each);
  for (auto& each : view(gateways_type))
    for (auto& own : out.classes) {
      if (api::string_at(each->spec(), {"gatewayClassName"}) != own->name()) continue;
      auto& gateway = out.gateways[each->key()] = read_gateway(view, each);
      if (api::find(own->spec(), {"parametersRef"}))
        gateway.refused = {"InvalidParameters", "its GatewayClass is not accepted"};
    }
  secrets_before_.clear();
  out.abandoned = abandoned_services(view, out);
  out.routes = routes_by_age(view);
  for (std::size_t place = 0; place < out.routes.size(); ++place) {
    auto& route = out.routes[place];
    auto hosts_left = route_combinations_max / combinations_per_host(route);
    for (auto& ref : list_at(route.object->spec(), {"parentRefs"})) {
      auto parent = out.gateways.find({std::string(api::string_at(ref, {"namespace"}, route.object->ns())),
                                       std::string(api::string_at(ref, {"name"}))});
      if (parent == out.gateways.end() || api::string_at(ref, {"group"}, group) != group ||
          api::string_at(ref, {"kind"}, "Gateway") != "Gateway")
        continue;
      json::object whole(ref.get_object(), json::storage_ptr());
      whole["group"] = group;
      whole["kind"] = "Gateway";
      route.parents.emplace_back(std::move(whole), attach(view, route, place, ref, parent->second, hosts_left));
    }
    if (!route.parents.empty()) read_rules(view, route);
  }
  return out;
}

bool resolver::depends_on(const api::group_resource& type, const api::object& object) const {
  if (type == services_type) return services_.contains(object.key());
  if (type == secrets_type) return secrets_.contains(object.key());
  return type.group == group || (type == namespaces_type && !services_.empty());
}

// What the resolver reads of a Gateway.

namespace {

using http_routes::protocol;

/// Sets the protocol, and the kinds of routes that it can have.
void read_protocol(const api::object& gateway, resolved_listener& to) {
  auto name = api::string_at(*to.spec, {"protocol"}), mode = api::string_at(*to.spec, {"tls", "mode"}, "Terminate");
  if (name == "HTTP" || name == "HTTPS") {
    to.speaks = name == "HTTP" ? protocol::http : protocol::https;
    to.kinds = {"HTTPRoute", "GRPCRoute"};
  } else if (name == "TLS") {
    to.speaks = mode == "Passthrough" ? protocol::tls_passthrough : protocol::tls_terminated;
    to.kinds = {"TLSRoute"};
  } else if (name == "TCP") {
    to.speaks = protocol::tcp;
    to.kinds = {"TCPRoute"};
    to.hostname = {};
  } else {
    to.refused.raise("UnsupportedProtocol", "the protocol " + in_quotes(name) + " is not supported");
  }
  if (to.speaks != protocol::https && to.speaks != protocol::tls_terminated) return;
  if (mode != "Terminate")
    to.refused.raise("UnsupportedValue", "the TLS mode " + in_quotes(mode) + " is not supported with this protocol");
  if (auto* options = api::object_at(*to.spec, {"tls", "options"}); options && !options->empty())
    to.refused.raise("UnsupportedValue", "tls.options is not supported");
  // To serve it all the same would let in the clients that its owner wants to keep out.
  if (api::find(gateway.spec(), {"tls", "frontend"}))
    to.refused.raise("UnsupportedValue", "the validation of client certificates is not supported");
}

void narrow_kinds(resolved_listener& to) {
  auto& wanted = list_at(*to.spec, {"allowedRoutes", "kinds"});
  if (wanted.empty()) return;
  std::vector<std::string_view> kept;
  for (auto& each : wanted) {
    auto kind = api::string_at(each, {"kind"});
    if (api::string_at(each, {"group"}, group) != group || std::ranges::count(to.kinds, kind) == 0)
      to.unresolved.raise("InvalidRouteKinds", "it does not support routes of kind " + in_quotes(kind));
    else if (std::ranges::count(kept, kind) == 0)
      kept.push_back(kind);
  }
  to.kinds = std::move(kept);
}

/// None of the listeners that cannot be told apart wins.
void find_conflicts(std::vector<resolved_listener>& all) {
  for (auto& one : all)
    for (auto& other : all) {
      if (&one == &other || one.port != other.port || one.refused || other.refused) continue;
      auto name = "the listener " + in_quotes(other.name);
      if (one.speaks != other.speaks)
        one.conflict.raise("ProtocolConflict", name + " has the same port with another protocol or TLS mode");
      else if (one.hostname == other.hostname)
        one.conflict.raise("HostnameConflict", name + " has the same port and hostname");
      else if (one.speaks == protocol::https && common_hosts(one.hostname, other.hostname))
        one.overlaps = true;
    }
  for (auto& each : all) {
    each.refused.raise(each.conflict.reason, each.conflict.message);
    if (each.refused) each.kinds.clear();
  }
}

} // namespace

void resolver::read_certificates(const cluster_view& view, const api::object& gateway, resolved_listener& to) {
  auto& refs = list_at(*to.spec, {"tls", "certificateRefs"});
  if (refs.empty()) to.unresolved.raise("InvalidCertificateRef", "it has no tls.certificateRefs");
  for (auto& ref : refs) {
    const api::object_key key{std::string(api::string_at(ref, {"namespace"}, gateway.ns())),
                              std::string(api::string_at(ref, {"name"}))};
    const auto name = "the Secret " + in_quotes(key.text());
    if (!api::string_at(ref, {"group"}).empty() || api::string_at(ref, {"kind"}, "Secret") != "Secret") {
      to.unresolved.raise("InvalidCertificateRef", "the certificate " + in_quotes(key.name) + " is not a Secret");
      continue;
    }
    if (!is_granted(view, "Gateway", gateway.ns(), "Secret", key)) {
      to.unresolved.raise("RefNotPermitted", "no ReferenceGrant allows the use of " + name);
      continue;
    }
    auto secret = view(secrets_type).find(key);
    auto& known = secrets_.try_emplace(key, secrets_before_[key]).first->second;
    if (known.secret != secret) known = {secret, secret ? check_(*secret) : std::string()};
    if (!secret)
      to.unresolved.raise("InvalidCertificateRef", name + " does not exist or is unreadable");
    else if (!known.complaint.empty())
      to.unresolved.raise("InvalidCertificateRef", name + " cannot be used: " + known.complaint);
    else
      to.certificates.push_back(secret);
  }
  to.lacks_certificate = to.certificates.empty();
}

resolved_gateway resolver::read_gateway(const cluster_view& view, const api::object_ptr& object) {
  resolved_gateway out;
  out.object = object;
  for (auto& spec : list_at(object->spec(), {"listeners"})) {
    auto& listener = out.listeners.emplace_back();
    listener.spec = &spec;
    listener.name = api::string_at(spec, {"name"});
    listener.hostname = api::string_at(spec, {"hostname"});
    listener.port = api::int_at(spec, {"port"});
    read_protocol(*object, listener);
    if (listener.port < 1 || listener.port > 65535)
      listener.refused.raise("PortUnavailable", "the port must be between 1 and 65535");
    if (!listener.hostname.empty() && !http_routes::is_host(listener.hostname))
      listener.refused.raise("UnsupportedValue", in_quotes(listener.hostname) + " is not a valid hostname");
    if (listener.speaks == protocol::https || listener.speaks == protocol::tls_terminated)
      read_certificates(view, *object, listener);
    narrow_kinds(listener);
  }
  find_conflicts(out.listeners);
  if (api::find(object->spec(), {"infrastructure", "parametersRef"}))
    out.refused.raise("InvalidParameters", "parametersRef is not supported");
  for (auto& address : list_at(object->spec(), {"addresses"}))
    if (auto type = api::string_at(address, {"type"}, "IPAddress"); type != "IPAddress")
      out.refused.raise("UnsupportedAddress", "addresses of type " + in_quotes(type) + " are not supported");
  if (std::ranges::all_of(out.listeners, [](auto& each) { return bool(each.refused); }))
    out.refused.raise("ListenersNotValid", "no listener is accepted");
  const auto key = service_key(*object);
  services_.insert(key);
  if (auto service = view(services_type).find(key)) {
    const metav1::owner_reference owner = service->controller_owner();
    out.name_taken = !owner || owner.uid() != object->uid();
    if (!out.name_taken) out.service = service;
  }
  return out;
}

} // namespace troupe::policies::gateway
