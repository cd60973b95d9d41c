#include "policies/proxy/interface/peer.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/services/port_protocol.hpp"

namespace troupe::policies::network_policy {

namespace {

std::vector<corev1::container_port> all_named_ports(corev1::pod pod) {
  std::vector<corev1::container_port> out;
  const auto add = [&](corev1::container container) {
    for (const auto port : container.ports())
      if (!port.name().empty()) out.push_back(port);
  };
  for (const auto container : pod.spec().containers())
    add(container);
  for (const auto container : pod.spec().init_containers())
    if (api::is_sidecar(container)) add(container);
  return out;
}

} // namespace

std::vector<ip_address> addresses_of(corev1::pod pod) {
  const auto primary = services::parse_address(pod.status().pod_ip());
  if (!primary || api::is_terminal(pod) || pod.spec().host_network()) return {};
  const auto secondary = services::parse_address(pod.status().pod_ips()[1].ip());
  if (!secondary || secondary->family() == primary->family()) return {*primary};
  return {*primary, *secondary};
}

port_numbers named_ports_of(corev1::pod pod) {
  port_numbers out;
  for (const auto port : all_named_ports(pod))
    if (const auto number = port.container_port_(); number > 0 && number < 65536)
      out[{port.name(), protocol_of(port.protocol())}].push_back(static_cast<std::uint16_t>(number));
  return out;
}

std::optional<api::json::object> peer_of(corev1::pod pod) {
  const auto addresses = addresses_of(pod);
  if (addresses.empty()) return std::nullopt;
  api::json::object out{{"apiVersion", "troupe.dev/v1"}, {"kind", "PodPeer"}};
  const corev1::pod_editor peer(out);
  peer.metadata().set_name(pod.name()).set_namespace(pod.ns()).set_labels(pod.labels());
  peer.status().set_pod_ip(pod.status().pod_ip());
  if (addresses.size() > 1)
    for (const auto& address : addresses)
      peer.status().add_to_pod_ips().set_ip(address.to_string());
  const auto ports = all_named_ports(pod);
  if (ports.empty()) return out;
  const auto container = peer.spec().add_to_containers();
  for (const auto port : ports) {
    const auto copy = container.add_to_ports();
    copy.set_name(port.name()).set_container_port(port.container_port_()).set_protocol(services::port_protocol(port));
  }
  return out;
}

} // namespace troupe::policies::network_policy
