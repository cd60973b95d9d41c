#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/runtime/interface/config.hpp"
#include <string>

namespace troupe::policies::node {

struct host_resolvers {
  oci::dns_config usual;     ///< The host's /etc/resolv.conf
  oci::dns_config reachable; ///< The same, or the default servers behind the stub of systemd-resolved
  std::string cluster_dns;   ///< The address of the cluster DNS if this node serves it, or else empty
};

/// Returns the host's resolver as a pod can use it. Only the stub knows the domains of a VPN, and a pod with its own
/// network cannot reach it. Such a pod gets the cluster DNS, which forwards to the stub.
///
/// The cluster DNS may itself forward to a pod with port 53, or be replaced by one in kube-system. These pods get the
/// default servers instead, because their queries would return to them.
[[nodiscard]] oci::dns_config host_resolver_for(corev1::pod pod, const host_resolvers& host);

} // namespace troupe::policies::node
