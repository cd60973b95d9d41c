#include "policies/api/services/serving_hosts.hpp"

namespace troupe::policies::services {

bool is_builtin_dns_slice(const api::object& slice) {
  return api::string_map(slice.labels())[slice_manager_label] == builtin_dns_manager;
}

std::string_view machine_address(corev1::node node) {
  if (node.labels().contains("troupe.dev/hollow")) return {};
  return node.status().addresses().find_if([](auto entry) { return entry.type() == "InternalIP"; }).address();
}

api::object_ptr node_on_machine(const api::object_table& nodes, std::string_view address) {
  if (address.empty()) return nullptr;
  for (const auto& node : nodes)
    if (machine_address(*node) == address) return node;
  return nullptr;
}

} // namespace troupe::policies::services
