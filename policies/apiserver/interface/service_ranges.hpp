#pragma once
#include "policies/api/object.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"
#include <vector>

/// ServiceCIDRs and IPAddresses, as the allocation of services sees them.
namespace troupe::policies::strategy {

inline const api::group_resource addresses_type{"networking.k8s.io", "ipaddresses"},
    ranges_type{"networking.k8s.io", "servicecidrs"};

/// IPv4, in host order.
[[nodiscard]] std::optional<std::uint32_t> parse_service_address(std::string_view text);

/// The IPAddress that stands for the cluster IP of a service.
[[nodiscard]] api::json::object address_object(const api::object& service);
/// Whether an IPAddress is such a one. It only shows what its service holds; any other holds its address itself.
[[nodiscard]] bool is_of_service(const api::json::object& address);
[[nodiscard]] api::object_key parent_of(const api::object& address);

/// Keeps the address of an IPAddress from services, unless it is of one.
void hold_address(service_allocations& held, const api::object& address);
[[nodiscard]] bool is_held(const service_allocations& held, std::string_view address);

/// As `allocate_service`, from the first of these ServiceCIDRs that is ready and has the wanted address or a free one.
/// Nothing, and `body` as it was, if there is none.
[[nodiscard]] std::optional<api::result<void>>
allocate_in_ranges(api::json::object& body, const api::json::object* old, const service_allocations& held,
                   service_network network, const std::vector<api::object_ptr>& ranges, const random_source& random,
                   const address_rules& rules = {});

} // namespace troupe::policies::strategy
