#pragma once
#include "net/tls/identity.hpp"
#include "policies/framework/node_record.hpp"
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::apiserver {

/// Nodes that were taken out of the cluster while their certificates have not ended. Shared by all workers of a
/// process and kept by its registrar.
class removed_nodes {
public:
  /// Any order.
  void set(std::vector<std::uint64_t> ids);
  [[nodiscard]] bool has(std::uint64_t id) const;
  /// Whether the certificate is that of such a node.
  [[nodiscard]] bool has(const net::tls::identity& certificate) const;

  /// Records which members may act as `system:node:<name>`: those with the kubelet or the control-plane role.
  void set_members(const std::vector<policies::cluster::node_record>& nodes);
  /// Returns the host's name if this is a node certificate that must not act as a node. Until `set_members` has listed
  /// a node, that is true of its certificate.
  [[nodiscard]] std::optional<std::string> restricted_host(const net::tls::identity& certificate) const;

private:
  std::atomic<std::shared_ptr<const std::vector<std::uint64_t>>> node_users_; ///< sorted
  std::atomic<std::shared_ptr<const std::vector<std::uint64_t>>> ids_; ///< sorted
};

} // namespace troupe::actors::apiserver
