#pragma once
#include "policies/proxy/hosts/companion_policy.hpp"
#include "policies/proxy/hosts/host_table.hpp"

namespace troupe::policies::traffic {

inline constexpr companion_kind ingress_companion{"troupe.dev/ingress-access", "troupe-ingress-",
                                                  "the built-in ingress proxy"};

struct ingress_access_view {
  const api::object_table &policies, &namespaces, &ingresses, &classes, &nodes;
  const host_table& hosts;
};

/// Plans the companion of a policy that admits the built-in ingress proxy. The proxy counts as a pod in kube-system
/// with the label troupe.dev/component=ingress, and as the pods of each controller whose class it serves.
///
/// The companion admits the hosts' addresses, which other traffic has too. So a policy that does not name this label
/// gets one only while its namespace has an Ingress that the proxy serves.
[[nodiscard]] controllers::plan plan_ingress_access(const ingress_access_view& view, const api::object_key& key);

/// Whether the labels of this namespace affect the plans.
[[nodiscard]] constexpr bool is_ingress_controller_namespace(std::string_view name) noexcept {
  return name == "kube-system" || name == "ingress-nginx" || name == "traefik";
}

/// Returns the CIDRs from which a proxy on the Node's machine can reach the pods of other nodes.
[[nodiscard]] std::set<std::string> proxy_source_cidrs(const api::object& node, bool has_builtin_network);

} // namespace troupe::policies::traffic
