#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/node_record.hpp"
#include <span>

namespace troupe::policies::controllers {

/// Whether the Secret is a bootstrap token: of the type `bootstrap.kubernetes.io/token` in kube-system.
[[nodiscard]] bool is_bootstrap_token(const api::object& secret) noexcept;

/// Removes a bootstrap token when its `expiration` has come. One that cannot be read counts as past.
[[nodiscard]] plan plan_bootstrap_token(const api::object_table& secrets, const api::object_key& key,
                                        api::time_point now);

inline const api::object_key cluster_info_key{"kube-public", "cluster-info"};

struct cluster_info_view {
  const api::object_table &config_maps, &secrets;
  std::span<const cluster::node_record> members;
  std::string_view authority; ///< The cluster's CA as PEM
};

/// Maintains the ConfigMap from which a joining kubelet learns the CA: a kubeconfig, and its signature by each
/// bootstrap token. The kubeconfig names the oldest API server, unless an administrator has edited it.
[[nodiscard]] plan plan_cluster_info(const cluster_info_view& view, api::time_point now);

} // namespace troupe::policies::controllers
