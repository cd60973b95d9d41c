#pragma once
#include "policies/api/views/core_v1.hpp"

namespace troupe::policies::node {

/// Returns `status.addresses` for the kubelet's strategic merge patch, or nothing if `stored` already has those in
/// `own`. It replaces the list, because a merge by type cannot express two InternalIPs. Addresses of other types stay,
/// and so do ExternalIPs unless `owns_external_ip` is set.
[[nodiscard]] std::optional<api::json::array> addresses_patch(corev1::node_status stored, corev1::node_status own,
                                                              bool owns_external_ip);

} // namespace troupe::policies::node
