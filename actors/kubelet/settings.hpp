#pragma once
#include "actors/framework/settings/fwd.hpp"
#include "policies/kubelet/node/node_options.hpp"

namespace troupe::actors::kubelet {

/// The settings that the factory has to interpret. The others are bound to `kubelet_config` directly.
struct kubelet_options {
  settings::joined_list external_ip, labels, taints, system_reserved, kube_reserved;
  std::optional<std::int64_t> max_pods;
  std::string pod_manifest_path, unsafe_sysctls;
  std::string eviction_hard = "memory.available<100Mi,nodefs.available<5%,nodefs.inodesFree<5%";
  std::chrono::microseconds shutdown_grace{}, shutdown_grace_critical{};
  std::uint32_t hollow_nodes = 0;

  /// Returns the sum of both reservations.
  [[nodiscard]] policies::node::reserved_resources reserved() const;
};

/// Only the API server knows which labels a node may set on itself, so the caller passes that rule.
void declare_settings(settings::table& table, bool (*is_restricted_label)(std::string_view));

} // namespace troupe::actors::kubelet
