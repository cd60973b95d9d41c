#pragma once
#include "policies/api/object_table.hpp"

/// API priority and fairness: which requests share seats, and whose turn it is.
namespace troupe::policies::flow_control {

inline const api::group_resource schemas_type{"flowcontrol.apiserver.k8s.io", "flowschemas"},
    levels_type{"flowcontrol.apiserver.k8s.io", "prioritylevelconfigurations"};

/// While it is "true" on a default object, the cluster keeps the object's spec as it made it.
inline constexpr std::string_view auto_update = "apf.kubernetes.io/autoupdate-spec";
/// The level and the schema that take what no others do.
inline constexpr std::string_view catch_all = "catch-all";

/// Those of Kubernetes 1.36; `catch_all` is the last of each.
[[nodiscard]] std::vector<api::json::object> default_levels();
[[nodiscard]] std::vector<api::json::object> default_schemas();

} // namespace troupe::policies::flow_control
