#pragma once
#include "policies/api/object_table.hpp"

namespace troupe::policies::controllers {

/// Whether the Deployment runs Rancher's provisioner under its default name, `volumes::local_path_provisioner`.
[[nodiscard]] bool runs_local_path_provisioner(const api::object& deployment);

/// Whether such a Deployment exists. Its ServiceAccount must have a ClusterRoleBinding, which the provisioner needs
/// and a tenant cannot create. Otherwise any tenant could stop the provisioning for all others.
[[nodiscard]] bool has_local_path_provisioner(const api::object_table& deployments,
                                              const api::object_table& cluster_role_bindings);

} // namespace troupe::policies::controllers
