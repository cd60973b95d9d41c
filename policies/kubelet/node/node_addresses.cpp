#include "policies/kubelet/node/node_addresses.hpp"

namespace troupe::policies::node {

std::optional<api::json::array> addresses_patch(corev1::node_status stored, corev1::node_status own,
                                                bool owns_external_ip) {
  api::json::array reported, foreign;
  for (const auto each : stored.addresses()) {
    const auto type = each.type();
    const bool is_own = type == "InternalIP" || type == "Hostname" || (owns_external_ip && type == "ExternalIP");
    (is_own ? reported : foreign).push_back(each.document());
  }
  auto out = own.addresses().document();
  if (text::equal_json(out, reported)) return std::nullopt;
  out.insert(out.end(), foreign.begin(), foreign.end());
  out.push_back(api::json::object{{"$patch", "replace"}});
  return out;
}

} // namespace troupe::policies::node
