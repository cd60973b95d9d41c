#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/text/address.hpp"

namespace troupe::policies::services {

/// Returns the cluster IPs of a Service, the primary one first. Headless and ExternalName Services have none.
[[nodiscard]] std::vector<ip_address> cluster_ips_of(corev1::service service);

/// Also headless Services have a primary family.
[[nodiscard]] ip_family primary_family_of(corev1::service service);

} // namespace troupe::policies::services
