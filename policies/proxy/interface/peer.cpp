#include "policies/proxy/interface/peer.hpp"

namespace troupe::policies::network_policy {

namespace {

std::vector<const api::json::value*> all_named_ports(const api::object& pod) {
  std::vector<const api::json::value*> out;
  for (std::string_view list : {"containers", "initContainers"}) {
    auto* containers = api::array_at(pod.spec(), {list});
    if (!containers) continue;
    for (auto& container : *containers) {
      auto* ports = api::array_at(container, {"ports"});
      if (!ports || (list != "containers" && api::string_at(container, {"restartPolicy"}) != "Always")) continue;
      for (auto& port : *ports)
        if (!api::string_at(port, {"name"}).empty()) out.push_back(&port);
    }
  }
  return out;
}

} // namespace

std::optional<ipv4> address_of(const api::object& pod) {
  auto phase = api::string_at(pod.status(), {"phase"});
  if (phase == "Succeeded" || phase == "Failed" || api::bool_at(pod.spec(), {"hostNetwork"})) return std::nullopt;
  return services::parse_ipv4(api::string_at(pod.status(), {"podIP"}));
}

port_numbers named_ports_of(const api::object& pod) {
  port_numbers out;
  for (auto* port : all_named_ports(pod))
    if (auto number = api::int_at(*port, {"containerPort"}); number > 0 && number < 65536)
      out[{api::string_at(*port, {"name"}), protocol_of(api::string_at(*port, {"protocol"}))}].push_back(
          static_cast<std::uint16_t>(number));
  return out;
}

std::optional<api::json::object> peer_of(const api::object& pod) {
  if (!address_of(pod)) return std::nullopt;
  api::json::object out{{"apiVersion", "troupe.dev/v1"}, {"kind", "PodPeer"}};
  auto& metadata = api::ensure_object(out, {"metadata"});
  metadata["name"] = pod.name();
  metadata["namespace"] = pod.ns();
  metadata["labels"] = pod.labels();
  api::ensure_object(out, {"status"})["podIP"] = api::string_at(pod.status(), {"podIP"});
  api::json::array ports;
  for (auto* port : all_named_ports(pod))
    ports.push_back(api::json::object{{"name", api::string_at(*port, {"name"})},
                                      {"containerPort", api::int_at(*port, {"containerPort"})},
                                      {"protocol", api::string_at(*port, {"protocol"}, "TCP")}});
  if (!ports.empty())
    api::ensure_object(out, {"spec"})["containers"].emplace_array().push_back(
        api::json::object{{"ports", std::move(ports)}});
  return out;
}

} // namespace troupe::policies::network_policy
