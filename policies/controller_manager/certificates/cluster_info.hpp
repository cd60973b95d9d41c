#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/node_record.hpp"
#include <span>

namespace troupe::policies::controllers {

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
