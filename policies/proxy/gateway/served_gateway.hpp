#pragma once
#include "policies/proxy/gateway/resolver.hpp"
#include "policies/proxy/ingress/translation.hpp"

/// What nodes get of Gateways. It travels among the served ingresses, so that a node has both or neither when it
/// starts; to a node of a release without Gateways it is an ingress without rules.
namespace troupe::policies::gateway {

/// In front of the name of a copy; no ingress has such a name.
inline constexpr std::string_view copy_prefix = "gateway:";

/// The listeners that are served, with their routes, certificates and keys. Nothing if there is none.
[[nodiscard]] std::optional<json::object> served_copy(const resolution& resolved, const resolved_gateway& gateway);

struct node_view {
  const api::object_table &services, &slices;
  api::object_ptr node; ///< this one; may be null
  ingress::decoder decode;
  std::vector<std::uint16_t> own_ports{}; ///< Of the node's listeners and its Ingresses
};

/// Adds the frontends of such a copy, with their backends and certificates.
void translate(const api::object& copy, const node_view& view, ingress::translation& to);

} // namespace troupe::policies::gateway
