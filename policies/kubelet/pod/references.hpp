#pragma once
#include "policies/api/views/core_v1.hpp"
#include <set>
#include <string>

namespace troupe::policies::node {

/// Objects in the pod's namespace that its kubelet needs.
struct object_references {
  std::set<std::string> config_maps, secrets, claims;
};

/// Those named by volumes (for an ephemeral one the claim that is made for it), env, envFrom and imagePullSecrets,
/// optional ones too.
[[nodiscard]] object_references references_of(corev1::pod pod);

} // namespace troupe::policies::node
