#include "policies/framework/listeners.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies {

namespace {

std::string_view listener_name(listener_kind kind) {
  switch (kind) {
  case listener_kind::link:
    return "the link server (--link-port)";
  case listener_kind::api_server:
    return "the API server (--api-address, --api-port)";
  case listener_kind::etcd:
    return "the etcd API (--etcd-listen)";
  case listener_kind::kubelet:
    return "the kubelet";
  case listener_kind::dns:
    return "the DNS server";
  case listener_kind::proxy_health:
  case listener_kind::proxy_metrics:
    break;
  }
  return "the Service proxy";
}

bool listeners_conflict(const planned_listener& one, const planned_listener& other) {
  if (!one.is_required() || !other.is_required() || one.port == 0 || one.port != other.port) return false;
  const auto first = bound_address(one), second = bound_address(other);
  return first && second && listeners_overlap(*first, *second);
}

} // namespace

bool planned_listener::is_required() const {
  return kind == listener_kind::link || kind == listener_kind::api_server || kind == listener_kind::etcd;
}

std::string planned_listener::error_text(std::string_view reason) const {
  return fmt::format("{} cannot listen on {}: {}", listener_name(kind), text::join_host_port(address, port), reason);
}

bool occupies_address(const text::ip_address& wide, const text::ip_address& narrow) {
  return wide == narrow || (wide.unspecified() && (wide.v6 || !narrow.v6));
}

bool listeners_overlap(const text::ip_address& one, const text::ip_address& other) {
  return occupies_address(one, other) || occupies_address(other, one);
}

std::optional<text::ip_address> bound_address(const planned_listener& listener) {
  const auto address = text::parse_strict_ip(listener.address);
  if (address && address->maps_ipv4()) return text::ip_address::from_number(text::ip_family::ipv4, address->number());
  return address;
}

std::vector<std::uint16_t> protected_ports(const std::vector<planned_listener>& listeners) {
  std::vector<std::uint16_t> out;
  for (const auto& each : listeners)
    if (each.port != 0) out.push_back(each.port);
  return out;
}

error_or<> check_listener_conflicts(const std::vector<planned_listener>& listeners) {
  for (auto later = listeners.begin(); later != listeners.end(); ++later)
    for (auto earlier = listeners.begin(); earlier != later; ++earlier)
      if (listeners_conflict(*earlier, *later))
        return failure(later->error_text(fmt::format("{} uses that port", listener_name(earlier->kind))));
  return {};
}

error_or<> check_ingress_ports(std::uint16_t http_port, std::uint16_t https_port,
                               const std::vector<planned_listener>& listeners) {
  if (http_port != 0 && http_port == https_port) return failure("ingress-http-port and ingress-https-port must differ");
  for (const auto& [name, port] : {std::pair{"ingress-http-port", http_port}, {"ingress-https-port", https_port}})
    if (port != 0 && std::ranges::count(listeners, port, &planned_listener::port) > 0)
      return failure(fmt::format("{} is {}, which Troupe itself uses; choose another port", name, port));
  return {};
}

} // namespace troupe::policies
