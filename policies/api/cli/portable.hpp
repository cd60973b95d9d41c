#pragma once
#include "policies/api/cli/view.hpp"

/// Objects on their way from one cluster to another.
namespace troupe::policies::kubectl {

/// Reasons to skip an object that need no action from the user.
namespace routine_skip {
inline constexpr const char* cluster_state = "this kind describes the state of the source cluster";
inline constexpr const char* cluster_default = "every cluster creates its own";
inline constexpr const char* distribution = "it is part of the source's Kubernetes distribution";
inline constexpr const char* finished = "it has finished";
inline constexpr const char* recreated = "a built-in controller manages it";
[[nodiscard]] bool includes(std::string_view reason);
} // namespace routine_skip

/// Namespaces in which a distribution keeps its own parts.
[[nodiscard]] bool is_system_namespace(std::string_view name);
/// Whether an object in a system namespace clearly belongs to the user and not to the distribution.
[[nodiscard]] bool belongs_to_user(view object);
/// The same for a custom resource. Users keep these next to their controller, as with the default TLSOption of Traefik.
[[nodiscard]] bool custom_resource_belongs_to_user(view object);
/// Whether this is a HelmChart that ships with k3s.
[[nodiscard]] bool is_bundled_chart(view object);
/// Whether the object is part of a Helm release with the name and the namespace of such a chart.
[[nodiscard]] bool is_from_bundled_release(view object);
/// All objects of the resource tell of the cluster that has them: "nodes", "leases.coordination.k8s.io".
[[nodiscard]] bool is_cluster_state(std::string_view resource);
/// Returns why an object of a cluster is not imported, or an empty string if it is.
[[nodiscard]] std::string skip_reason(view object);
/// Returns why an object of a system namespace is not imported, given that `belongs_to_user` is false.
[[nodiscard]] std::string system_skip_reason(view object);
/// Returns the `--disable` value of the component that a workload or a HelmChart replaces, or an empty string.
[[nodiscard]] std::string replaced_component(view object);
/// Returns the paths of the fields in which `present` differs from `wanted`, except those that a cluster assigns.
/// Fields that only `present` has are included if `wanted` already has its defaults.
[[nodiscard]] std::vector<std::string> changed_fields(view wanted, view present, bool has_defaults);
/// Without what the cluster has assigned to it: identity, status, addresses, node, volume.
[[nodiscard]] json::value portable(json::value object);
/// Kinds with a lower rank are created first, as others refer to them.
[[nodiscard]] int creation_rank(std::string_view kind);

} // namespace troupe::policies::kubectl
