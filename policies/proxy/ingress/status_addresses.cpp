#include "policies/proxy/ingress/status_addresses.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/served_ports.hpp"
#include "policies/proxy/interface/routes.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/text/address.hpp"
#include <algorithm>
#include <charconv>

namespace troupe::policies::ingress {

namespace {

/// `member` of the entry with this `type` in a list of a node's status.
std::string_view typed_entry(const api::object& node, std::string_view list, std::string_view type,
                             std::string_view member) {
  if (auto* entries = api::array_at(node.status(), {list}))
    for (auto& entry : *entries)
      if (api::string_at(entry, {"type"}) == type) return api::string_at(entry, {member});
  return {};
}

/// Another controller may write the same addresses and ports, so only the field manager tells the two apart.
bool status_written_by_us(const api::object& ingress) {
  auto* managers = api::array_at(ingress.metadata(), {"managedFields"});
  if (!managers) return false;
  bool ours = false;
  for (auto& entry : *managers) {
    if (api::string_at(entry, {"subresource"}) != "status") continue;
    if (api::string_at(entry, {"manager"}) != "kube-controller-manager") return false;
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
  auto text = api::string_at(node.annotations(), {ports_annotation});
  if (text.empty() || typed_entry(node, "conditions", "Ready", "status") != "True") return nullptr;
  auto address = typed_entry(node, "addresses", "ExternalIP", "address");
  if (address.empty()) address = typed_entry(node, "addresses", "InternalIP", "address");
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
  if (!services::parse_ipv4(address)) return nullptr;
  return api::json::object{{"ip", address}, {"ports", std::move(ports)}};
}

std::optional<api::json::array> next_addresses(const api::object& ingress, const api::object_table& classes,
                                               const api::object_table& nodes) {
  const api::json::array none;
  auto* found = api::array_at(ingress.status(), {"loadBalancer", "ingress"});
  auto& present = found ? *found : none;
  if (std::ranges::any_of(present, [](auto& entry) { return !api::array_at(entry, {"ports"}); })) return std::nullopt;
  bool served = is_served(ingress, classes);
  if (!served) return !present.empty() && status_written_by_us(ingress) ? std::optional(none) : std::nullopt;
  api::json::array ours;
  for (auto& node : nodes)
    if (auto entry = status_entry(*node); !entry.is_null()) ours.push_back(std::move(entry));
  if (present == ours) return std::nullopt;
  return ours;
}

std::uint16_t port_taken_by(const api::object& service, const api::object& node,
                            std::initializer_list<std::uint16_t> ports) {
  if (!services::is_balanced(service) || service.labels().contains(services::node_proxy_label)) return 0;
  auto* declared = api::array_at(service.spec(), {"ports"});
  for (auto& entry : services::ingress_of(service)) {
    if (!declared || api::string_at(entry, {"ip"}, "none") != typed_entry(node, "addresses", "InternalIP", "address"))
      continue;
    const services::served_ports served(entry);
    for (auto port : ports)
      if (served.contains("TCP", port) && std::ranges::any_of(*declared, [port](auto& each) {
            return api::int_at(each, {"port"}) == port && api::string_at(each, {"protocol"}, "TCP") == "TCP";
          }))
        return port;
  }
  return 0;
}

} // namespace troupe::policies::ingress
