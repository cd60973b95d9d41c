#pragma once
#include "policies/api/object.hpp"
#include <vector>

/// The HelmChart API of k3s. Its CRDs are created on first use, so other clusters have no caches for them.
namespace troupe::policies::helm {

inline constexpr std::string_view api_version = "helm.cattle.io/v1";
inline const api::group_resource charts_type{"helm.cattle.io", "helmcharts"},
    configs_type{"helm.cattle.io", "helmchartconfigs"};

/// Returns the controller's permissions and the CRDs, in the order of their creation. The CRD of HelmChart is last.
[[nodiscard]] std::vector<api::json::object> definitions();
/// Whether Troupe created this CRD. Otherwise another controller handles its objects.
[[nodiscard]] bool is_own_definition(const api::object& definition);
[[nodiscard]] bool is_spec_field(const api::group_resource& type, std::string_view name);

} // namespace troupe::policies::helm
