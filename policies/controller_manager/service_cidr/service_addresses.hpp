#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

struct service_addresses_view {
  const api::object_table &services, &addresses, &ranges; ///< the last two: IPAddresses, ServiceCIDRs
};

/// Makes the IPAddress of each of a Service's cluster IPs, in place of one that another Service has left.
[[nodiscard]] plan plan_address_of_service(const service_addresses_view& view, const api::object_key& service);
/// Removes an IPAddress that was made for a Service which does not have it any more.
[[nodiscard]] plan plan_ip_address(const service_addresses_view& view, const api::object_key& address);
/// Gives a ServiceCIDR its finalizer and its condition Ready. One that is deleted stays while an address in it is in no
/// other range, and until allocations that began before have shown.
[[nodiscard]] plan plan_service_range(const service_addresses_view& view, const api::object_key& range,
                                      api::time_point now);

} // namespace troupe::policies::controllers
