#pragma once
#include "policies/api/object.hpp"
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/helm_types.hpp"

namespace troupe::policies::helm {

inline const api::group_resource jobs_type{"batch", "jobs"}, secrets_type{"", "secrets"},
    bindings_type{"rbac.authorization.k8s.io", "clusterrolebindings"}, namespaces_type{"", "namespaces"},
    endpoints_type{"", "endpoints"}, crds_type{"apiextensions.k8s.io", "customresourcedefinitions"};

using table_source = std::function<const api::object_table&(const api::group_resource&)>;

struct proxy_settings {
  std::vector<std::string>
      variables{}; ///< The node's proxy variables as "NAME=value". The first spelling of a name wins.
  std::string cluster_destinations{}; ///< The cluster's domains and CIDRs, in the format of NO_PROXY
};

/// Returns the HelmCharts that a change of this object may affect.
[[nodiscard]] std::vector<api::object_key> affected_charts(const table_source& tables, const api::group_resource& type,
                                                           const api::object& changed);
/// Runs one Job at a time for a HelmChart. Its ServiceAccount is a cluster administrator until the Job finishes.
[[nodiscard]] controllers::plan plan_chart(const table_source& tables, const api::object_key& key, api::time_point now,
                                           const proxy_settings& proxy = {});

struct helm_pod {
  api::json::object spec{};
  api::json::object files{}; ///< The data of the Secret that the pod mounts
};

/// Returns the pod that installs the chart, or uninstalls it if it is being deleted. `config` is the spec of its
/// HelmChartConfig. `account` names both the ServiceAccount and the Secret. `api_endpoints` may be null.
[[nodiscard]] helm_pod pod_for(const api::object& chart, const api::json::object& config, const std::string& account,
                               const api::object_ptr& api_endpoints);

} // namespace troupe::policies::helm
