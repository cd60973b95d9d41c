#pragma once
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Chooses and validates the pod and Service CIDRs of a new cluster.
namespace troupe::policies::network {

/// The CIDRs of one family.
struct cluster_cidrs {
  subnet pods, services;
  /// The tenth Service address, as in kubeadm and k3s.
  [[nodiscard]] ip_address dns_address() const noexcept { return services.base.plus(10); }
  bool operator==(const cluster_cidrs&) const = default;
};

/// A network that the host already uses.
struct used_network {
  subnet cidr;
  std::string description; ///< for messages: "the route 10.0.0.0/24 on eth0"
};

inline constexpr int default_cidrs_count = 60;
/// The defaults in order of preference: 10.244.0.0/16 and 10.96.0.0/16, then 10.243.0.0/16 and 10.97.0.0/16, and so on.
/// For IPv6 they start with fd00:10:244::/56 and fd00:10:96::/112.
[[nodiscard]] cluster_cidrs default_cidrs(int number, ip_family family = ip_family::ipv4);

/// Validate the values of --cluster-cidr and --service-cidr, and return them in canonical form.
[[nodiscard]] error_or<std::string> parse_cluster_cidr(std::string_view list);
[[nodiscard]] error_or<std::string> parse_service_cidr(std::string_view list);

/// Returns the CIDRs of each family, the primary one first. The families are those of the lists `pods` and `services`,
/// or else of `node_ips`, or else IPv4. For an empty list, it takes the first default that overlaps nothing in `used`.
/// A requested CIDR must not contain a used network. It may be part of a larger one, such as a route to 10.0.0.0/8.
[[nodiscard]] error_or<std::vector<cluster_cidrs>> choose_cidrs(std::string_view pods, std::string_view services,
                                                                const std::vector<used_network>& used,
                                                                std::string_view node_ips = {});

} // namespace troupe::policies::network
