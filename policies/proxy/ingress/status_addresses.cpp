#include "policies/proxy/ingress/status_addresses.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/proxy/interface/routes.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <charconv>

namespace troupe::policies::ingress {

namespace {

std::string_view node_address(corev1::node node, std::string_view type) {
  return node.status().addresses().find_if([type](auto entry) { return entry.type() == type; }).address();
}

/// Another controller may write the same addresses and ports, so only the field manager tells the two apart.
bool status_written_by_us(networkingv1::ingress ingress) {
  bool ours = false;
  for (const auto entry : ingress.metadata().managed_fields()) {
    if (entry.subresource() != "status") continue;
    if (entry.manager() != "kube-controller-manager") return false;
    ours = true;
  }
  return ours;
}

} // namespace

std::string ports_text(std::uint16_t http, std::uint16_t https) {
  std::string out;
  for (auto port : {http, https})
    if (port != 0) out += (out.empty() ? "" : ",") + std::to_string(port);
  return out;
}

api::json::value status_entry(const api::object& node) {
  auto text = corev1::node(node).annotations()[ports_annotation];
  if (text.empty() || !api::is_node_ready(node)) return nullptr;
  auto address = node_address(node, "ExternalIP");
  if (address.empty()) address = node_address(node, "InternalIP");
  return status_entry(address, text);
}

api::json::array status_entries(const api::object& node) {
  api::json::array out;
  auto first = status_entry(node);
  if (first.is_null()) return out;
  auto second = status_entry(services::secondary_address(node), corev1::node(node).annotations()[ports_annotation]);
  const bool has_second = !second.is_null() && second != first;
  out.push_back(std::move(first));
  if (has_second) out.push_back(std::move(second));
  return out;
}

api::json::value status_entry(std::string_view address, std::string_view text) {
  api::json::array ports;
  while (!text.empty() && ports.size() < 2) {
    std::uint16_t port = 0;
    auto word = text.substr(0, text.find(','));
    std::from_chars(word.data(), word.data() + word.size(), port);
    if (port == 0) return nullptr;
    ports.push_back(api::json::object{{"port", std::int64_t{port}}, {"protocol", "TCP"}});
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  // One node must not make the whole list invalid.
  if (ports.empty() || !services::parse_address(address)) return nullptr;
  return api::json::object{{"ip", address}, {"ports", std::move(ports)}};
}

std::optional<api::json::array> next_addresses(const api::object& ingress, const api::object_table& classes,
                                               const api::object_table& nodes, const api::json::array& others) {
  const auto present = networkingv1::ingress(ingress).status().load_balancer().ingress();
  if (std::ranges::any_of(present, [](auto entry) { return entry.ports().empty(); })) return std::nullopt;
  if (!is_served(ingress, classes))
    return !present.empty() && status_written_by_us(ingress) ? std::optional(api::json::array()) : std::nullopt;
  api::json::array ours;
  for (auto& node : nodes)
    for (auto& entry : status_entries(*node))
      ours.push_back(std::move(entry));
  ours.insert(ours.end(), others.begin(), others.end());
  // If no node is ready, the addresses stay, as those of a load balancer do. Without them, external-dns would delete
  // the records, and resolvers would cache their absence beyond the outage.
  const auto has_proxy = [](const auto& node) { return !corev1::node(*node).annotations()[ports_annotation].empty(); };
  if (ours.empty() && std::ranges::any_of(nodes, has_proxy)) return std::nullopt;
  if (text::equal_json(present.document(), ours)) return std::nullopt;
  return ours;
}

std::uint16_t port_taken_by(const api::object& service, const api::object& node,
                            std::initializer_list<std::uint16_t> ports) {
  if (!services::is_balanced(service) || service.labels().contains(services::node_proxy_label)) return 0;
  const auto declared = corev1::service(service).spec().ports();
  for (const auto entry : services::ingress_of(service)) {
    const bool on_node =
        entry.ip() == node_address(node, "InternalIP") || entry.ip() == services::secondary_address(node);
    if (entry.ip().empty() || !on_node) continue;
    const services::served_ports served(entry);
    for (auto port : ports)
      if (served.contains("TCP", port) && std::ranges::any_of(declared, [port](auto each) {
            return each.port() == port && services::port_protocol(each) == "TCP";
          }))
        return port;
  }
  return 0;
}

} // namespace troupe::policies::ingress
