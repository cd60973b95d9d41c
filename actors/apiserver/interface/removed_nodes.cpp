#include "actors/apiserver/interface/removed_nodes.hpp"
#include "policies/framework/identity.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

void removed_nodes::set(std::vector<std::uint64_t> ids) {
  std::sort(ids.begin(), ids.end());
  ids_.store(std::make_shared<const std::vector<std::uint64_t>>(std::move(ids)));
}

bool removed_nodes::has(std::uint64_t id) const {
  auto ids = ids_.load();
  return ids && std::binary_search(ids->begin(), ids->end(), id);
}

bool removed_nodes::has(const net::tls::identity& certificate) const {
  auto ids = ids_.load();
  if (!ids || ids->empty()) return false;
  auto node =
    policies::cluster::identity_of({certificate.common_name, certificate.organizations, certificate.dns_names});
  return node && std::binary_search(ids->begin(), ids->end(), node->id);
}

void removed_nodes::set_members(const std::vector<policies::cluster::node_record>& nodes) {
  std::vector<std::uint64_t> ids;
  for (const auto& node : nodes)
    if (!node.removed && (node.worker || node.components().has_all(policies::cluster::control_plane_components)))
      ids.push_back(node.id);
  std::ranges::sort(ids);
  node_users_.store(std::make_shared<const std::vector<std::uint64_t>>(std::move(ids)));
}

std::optional<std::string> removed_nodes::restricted_host(const net::tls::identity& certificate) const {
  if (certificate.dns_names.empty()) return std::nullopt; // Users and stock kubelets have no node ID.
  auto node =
      policies::cluster::identity_of({certificate.common_name, certificate.organizations, certificate.dns_names});
  if (!node) return std::nullopt;
  if (const auto ids = node_users_.load(); ids && std::ranges::binary_search(*ids, node->id)) return std::nullopt;
  return std::move(node->name);
}

} // namespace troupe::actors::apiserver
