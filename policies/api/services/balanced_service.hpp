#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/services/port_protocol.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/text/address_span.hpp"
#include <map>
#include <set>

/// What a Service of the type LoadBalancer says about itself.
namespace troupe::policies::services {

/// The condition of a Service whose addresses the nodes announce on their networks.
inline constexpr std::string_view announced_condition = "troupe.dev/AnnouncedByNodes";

[[nodiscard]] bool is_balanced(corev1::service service) noexcept;
[[nodiscard]] bool is_announced(corev1::service service) noexcept;
/// Its `externalTrafficPolicy` is Local.
[[nodiscard]] bool keeps_client_addresses(corev1::service service) noexcept;

/// The clients that its load balancer lets in, by `loadBalancerSourceRanges` or the older annotation. Nothing: all.
[[nodiscard]] std::optional<std::vector<address_span>> source_ranges(corev1::service service);

/// The entries of `status.loadBalancer.ingress`.
[[nodiscard]] api::list_view<corev1::load_balancer_ingress> ingress_of(corev1::service service) noexcept;

[[nodiscard]] std::vector<api::object_ptr> slices_of(const api::object_table& slices, const api::object_key& service);
/// How many ready endpoints each node has in the family with the most. Nodes without any are left out.
[[nodiscard]] std::map<std::string, std::size_t, std::less<>>
ready_endpoints_by_node(const std::vector<api::object_ptr>& slices);

/// What a node answers at the `healthCheckNodePort` of a Service.
struct health_check {
  std::uint16_t port = 0;
  int status = 503;
  std::size_t endpoints = 0;
  std::string body;
};
/// Nothing for a Service without such a port.
[[nodiscard]] std::optional<health_check>
health_check_of(const api::object& service, const std::vector<api::object_ptr>& slices, std::string_view node);

/// The ports that one entry of `status.loadBalancer.ingress` serves. An entry that lists ports serves only those, so a
/// port that is added to a Service is not served at the address before its load balancer has agreed.
class served_ports {
public:
  /// The entry must outlive this object.
  explicit served_ports(corev1::load_balancer_ingress entry) : all_(entry.ports().empty()) {
    for (const auto port : entry.ports())
      if (port.error().value_or("").empty()) listed_.emplace(port.port(), port_protocol(port));
  }
  [[nodiscard]] bool contains(std::string_view protocol, std::int64_t port) const {
    return all_ || listed_.contains({port, protocol});
  }

private:
  bool all_;
  std::set<std::pair<std::int64_t, std::string_view>> listed_;
};

} // namespace troupe::policies::services
