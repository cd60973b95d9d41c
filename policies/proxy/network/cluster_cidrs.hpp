#pragma once
#include "policies/proxy/interface/subnet.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

/// Chooses and validates the pod and Service CIDRs of a new cluster.
namespace troupe::policies::network {

struct cluster_cidrs {
  subnet pods, services;
  /// The first node gets the first /24.
  [[nodiscard]] subnet first_node() const noexcept { return {pods.base, 24}; }
  /// The tenth Service address, as in kubeadm and k3s.
  [[nodiscard]] ipv4 dns_address() const noexcept { return services.base + 10; }
  bool operator==(const cluster_cidrs&) const = default;
};

/// A network that the host already uses.
struct used_network {
  subnet cidr;
  std::string description; ///< for messages: "the route 10.0.0.0/24 on eth0"
};

inline constexpr int default_cidrs_count = 60;
/// The defaults in order of preference: 10.244.0.0/16 and 10.96.0.0/16, then 10.243.0.0/16 and 10.97.0.0/16, and so on.
[[nodiscard]] cluster_cidrs default_cidrs(int number) noexcept;

/// Parse the values of --cluster-cidr and --service-cidr.
[[nodiscard]] tl::expected<subnet, std::string> parse_cluster_cidr(std::string_view text);
[[nodiscard]] tl::expected<subnet, std::string> parse_service_cidr(std::string_view text);

/// Uses the requested CIDRs, and for the others the first defaults that overlap nothing in `used`. A requested CIDR
/// must not contain a used network. It may be part of a larger one, such as a route to 10.0.0.0/8.
[[nodiscard]] tl::expected<cluster_cidrs, std::string>
choose_cidrs(std::optional<subnet> pods, std::optional<subnet> services, const std::vector<used_network>& used);

} // namespace troupe::policies::network
