#include "policies/api/views/meta_v1.hpp"
#include "policies/proxy/gateway/entrance.hpp"
#include "policies/proxy/interface/routing_table.hpp"
#include <algorithm>

/// What the resolver reads of a Gateway.
namespace troupe::policies::gateway {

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
