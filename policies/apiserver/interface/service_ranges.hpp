#pragma once
#include "policies/api/object.hpp"
#include "policies/api/resource.hpp"
#include "policies/text/ip.hpp"
#include <optional>

/// ServiceCIDRs and IPAddresses, as the allocator of Service addresses uses them.
namespace troupe::policies::strategy {

inline const api::group_resource addresses_type{"networking.k8s.io", "ipaddresses"},
    ranges_type{"networking.k8s.io", "servicecidrs"};

/// The IPAddress that stands for a cluster IP of a service.
[[nodiscard]] api::json::object address_object(const api::object& service, const text::ip_address& address);
/// Whether an IPAddress is such a one. It only shows what its service holds; any other holds its address itself.
[[nodiscard]] bool is_of_service(const api::json::object& address);
[[nodiscard]] api::object_key parent_of(const api::object& address);

[[nodiscard]] bool service_cidr_contains(const api::object& service_cidr, const text::ip_address& address);

} // namespace troupe::policies::strategy
