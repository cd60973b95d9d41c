#include "policies/apiserver/routing/kubelet_endpoint.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/routing/proxy_target.hpp"

namespace troupe::policies::routing {

std::optional<kubelet_endpoint> kubelet_endpoint_of(const api::object& node) {
  const corev1::node view(node);
  const auto port = view.status().daemon_endpoints().kubelet_endpoint().port();
  if (port <= 0) return std::nullopt;
  const std::string name(node.name());
  const auto found = proxy_address_of_node(node, {"https", name, std::to_string(port)});
  if (!found) return std::nullopt;
  return kubelet_endpoint{name, found->ip, found->port, view.labels()[insecure_kubelet_label] != "true"};
}

} // namespace troupe::policies::routing
