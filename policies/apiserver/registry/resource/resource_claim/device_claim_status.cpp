#include "policies/apiserver/fields/resource_v1.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/apiserver/registry/resource/resource_claim/device_claim.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <algorithm>

/// What was allocated to a claim, and who uses it.
namespace troupe::policies::validation {

namespace {

constexpr std::size_t users_max = 256, configs_max = 64, device_conditions_max = 8, interface_addresses_max = 16,
                      interface_bytes_max = 256, hardware_bytes_max = 128;

/// A device as messages and comparisons have it: driver/pool/device, and its share.
std::string device_id(const auto& device) {
  std::string out;
  for (const auto& part : {device.driver(), device.pool(), device.device()})
    out.append(out.empty() ? "" : "/").append(*part);
  if (!device.share_id().empty()) out.append("/").append(*device.share_id());
  return out;
}

void check_allocation(report& out, const resourcev1::allocation_result_field& allocation,
                      const device_request_names& known) {
  if (const auto results = allocation.devices().results(); fits(out, results, device_requests_max))
    for (const auto& result : results) {
      known.check(out, result.request());
      check_driver_name(out, result.driver(), *result.driver());
      check_pool_name(out, result.pool(), *result.pool());
      check_required_name(out, result.device(), is_dns_label);
      check_binding_conditions(out, result, result.document());
      check_capacity_amounts(out, result.consumed_capacity(), result.consumed_capacity().if_object());
    }
  if (const auto configs = allocation.devices().config(); fits(out, configs, configs_max))
    for (const auto& config : configs) {
      check_one_of(out, config.source(), {"FromClaim", "FromClass"});
      known.check(out, config.requests());
      check_device_config(out, config.opaque());
    }
  if (const auto selector = allocation.node_selector()) check_node_selector(out, selector, selector.document());
}

void check_network_data(report& out, const resourcev1::network_device_data_field& data) {
  if ((*data.interface_name()).size() > interface_bytes_max) out.too_long(data.interface_name(), interface_bytes_max);
  if ((*data.hardware_address()).size() > hardware_bytes_max) out.too_long(data.hardware_address(), hardware_bytes_max);
  if (!fits(out, data.ips(), interface_addresses_max)) return;
  std::set<std::string_view> seen;
  for (const auto& address : data.ips()) {
    if (!parse_cidr(*address))
      out.invalid(address, "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)");
    if (!seen.insert(*address).second) out.duplicate(address);
  }
}

void check_device_status(report& out, const resourcev1::allocated_device_status_field& device, bool allocated) {
  check_driver_name(out, device.driver(), *device.driver());
  check_pool_name(out, device.pool(), *device.pool());
  check_required_name(out, device.device(), is_dns_label);
  if (!allocated) out.invalid(device, device_id(device), "must be an allocated device in the claim");
  const auto conditions = device.conditions();
  if (fits(out, conditions, device_conditions_max)) check_conditions(out, conditions, conditions.if_array());
  if (device.data().is_set()) check_driver_data(out, device.data(), device.data().raw());
  check_network_data(out, device.network_data());
}

void check_users(report& out, const resourcev1::resource_claim_field& claim, const json::array* before) {
  const auto users = claim.status().reserved_for();
  if (users.empty() || !fits(out, users, users_max)) return;
  for (const auto& user : users)
    for (const auto& field : {user.resource(), user.name(), user.uid()})
      check_required(out, field);
  check_distinct(out, users, users.if_array(), "uid");
  if (!claim.status().allocation()) return out.forbidden(users, "may not be specified when `allocated` is not set");
  if (!claim.metadata().deletion_timestamp().raw()) return;
  const bool added = std::ranges::any_of(*users.if_array(), [&](const json::value& user) {
    return !before || std::find(before->begin(), before->end(), user) == before->end();
  });
  if (added)
    out.forbidden(users, "new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set");
}

} // namespace

void check_resource_claim_status(report& out, const json::object& body, const json::object& old) {
  const auto claim = resourcev1::resource_claim_field(body);
  const auto before = resourcev1::resource_claim_field(old).status();
  check_users(out, claim, before.reserved_for().if_array());

  const auto allocation = claim.status().allocation();
  std::set<std::string> allocated, seen;
  for (const auto& result : allocation.devices().results())
    allocated.insert(device_id(result));
  for (const auto& device : claim.status().devices()) {
    const auto id = device_id(device);
    check_device_status(out, device, allocated.contains(id));
    if (!seen.insert(id).second) out.duplicate(device, id);
  }
  if (!allocation) return;
  if (before.allocation())
    check_immutable(out, allocation, before.allocation(), "resource.v1.AllocationResult");
  else
    check_allocation(out, allocation, device_request_names(claim.spec().devices()));
}

} // namespace troupe::policies::validation
