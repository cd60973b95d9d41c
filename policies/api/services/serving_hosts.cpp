#include "policies/api/services/serving_hosts.hpp"
#include "policies/text/ip.hpp"

namespace troupe::policies::services {

bool is_builtin_dns_slice(const api::object& slice) {
  return api::string_map(slice.labels())[slice_manager_label] == builtin_dns_manager;
}

std::string_view machine_address(corev1::node node) {
  if (node.labels().contains("troupe.dev/hollow")) return {};
  return node.status().addresses().find_if([](auto entry) { return entry.type() == "InternalIP"; }).address();
}

std::string_view secondary_address(corev1::node node) {
  std::optional<text::ip_family> primary;
  for (const auto entry : node.status().addresses()) {
    if (entry.type() != "InternalIP") continue;
    if (!primary) primary = text::family_of(entry.address());
    if (text::family_of(entry.address()) != primary) return entry.address();
  }
  return {};
}

api::object_ptr node_on_machine(const api::object_table& nodes, std::string_view address) {
  if (address.empty()) return nullptr;
  for (const auto& node : nodes)
    if (machine_address(*node) == address) return node;
  return nullptr;
}

} // namespace troupe::policies::services
