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
std::string device_id(const json::object& device) {
  std::string out;
  for (std::string_view part : {"driver", "pool", "device"})
    out.append(out.empty() ? "" : "/").append(api::string_at(device, {part}));
  if (auto share = api::string_at(device, {"shareID"}); !share.empty()) out.append("/").append(share);
  return out;
}

void check_allocation(report& out, const field_path& at, const json::object& allocation,
                      const device_request_names& known) {
  auto devices_at = at / "devices";
  auto results_at = devices_at / "results", config_at = devices_at / "config";
  if (auto* results = api::array_at(allocation, {"devices", "results"});
      fits(out, results_at, results, device_requests_max))
    for (const auto& [where, one] : objects_in(results_at, results)) {
      known.check(out, where / "request", api::string_at(one, {"request"}));
      check_driver_name(out, where / "driver", api::string_at(one, {"driver"}));
      check_pool_name(out, where / "pool", api::string_at(one, {"pool"}));
      check_device_label(out, where / "device", api::string_at(one, {"device"}));
      check_binding_conditions(out, where, one);
      check_capacity_amounts(out, where / "consumedCapacity", api::object_at(one, {"consumedCapacity"}));
    }
  if (auto* list = api::array_at(allocation, {"devices", "config"}); fits(out, config_at, list, configs_max))
    for (const auto& [where, one] : objects_in(config_at, list)) {
      check_one_of(out, where / "source", api::string_at(one, {"source"}), {"FromClaim", "FromClass"});
      known.check(out, where / "requests", api::array_at(one, {"requests"}));
      check_device_config(out, where, one);
    }
  if (auto* selector = api::object_at(allocation, {"nodeSelector"}))
    check_node_selector(out, at / "nodeSelector", *selector);
}

void check_network_data(report& out, const field_path& at, const json::object& data) {
  if (api::string_at(data, {"interfaceName"}).size() > interface_bytes_max)
    out.too_long(at / "interfaceName", interface_bytes_max);
  if (api::string_at(data, {"hardwareAddress"}).size() > hardware_bytes_max)
    out.too_long(at / "hardwareAddress", hardware_bytes_max);
  auto list_at = at / "ips";
  auto* list = api::array_at(data, {"ips"});
  if (!fits(out, list_at, list, interface_addresses_max)) return;
  std::set<std::string_view> seen;
  for (const auto& [address_at, address] : strings_in(list_at, list)) {
    if (!parse_cidr(address))
      out.invalid(address_at, address, "must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)");
    if (!seen.insert(address).second) out.duplicate(address_at, address);
  }
}

void check_device_status(report& out, const field_path& at, const json::object& device, bool allocated) {
  check_driver_name(out, at / "driver", api::string_at(device, {"driver"}));
  check_pool_name(out, at / "pool", api::string_at(device, {"pool"}));
  check_device_label(out, at / "device", api::string_at(device, {"device"}));
  if (!allocated) out.invalid(at, device_id(device), "must be an allocated device in the claim");
  auto conditions_at = at / "conditions";
  auto* conditions = api::array_at(device, {"conditions"});
  if (fits(out, conditions_at, conditions, device_conditions_max)) check_conditions(out, conditions_at, conditions);
  if (!absent(device, "data")) check_driver_data(out, at / "data", device.if_contains("data"));
  if (auto* data = api::object_at(device, {"networkData"})) check_network_data(out, at / "networkData", *data);
}

void check_users(report& out, const field_path& at, const json::object& body, const json::object& old) {
  auto* users = api::array_at(body, {"status", "reservedFor"});
  if (!users || users->empty() || !fits(out, at, users, users_max)) return;
  for (const auto& [where, user] : objects_in(at, users))
    for (std::string_view name : {"resource", "name", "uid"})
      check_required(out, where, user, name);
  check_distinct(out, at, users, "uid");
  if (!api::object_at(body, {"status", "allocation"}))
    return out.forbidden(at, "may not be specified when `allocated` is not set");
  if (!api::find(body, {"metadata", "deletionTimestamp"})) return;
  auto* before = api::array_at(old, {"status", "reservedFor"});
  bool added = std::any_of(users->begin(), users->end(), [&](const json::value& user) {
    return !before || std::find(before->begin(), before->end(), user) == before->end();
  });
  if (added)
    out.forbidden(at, "new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set");
}

} // namespace

void check_resource_claim_status(report& out, const json::object& body, const json::object& old) {
  const device_request_names known(object_or_empty(body, {"spec", "devices"}));
  check_users(out, status_at / "reservedFor", body, old);

  auto* allocation = api::object_at(body, {"status", "allocation"});
  auto* before = api::find(old, {"status", "allocation"});
  std::set<std::string> allocated;
  if (allocation)
    for (const auto& one : objects_in(api::array_at(*allocation, {"devices", "results"})))
      allocated.insert(device_id(one));
  std::set<std::string> seen;
  for (const auto& [at, device] : objects_in(status_at / "devices", api::array_at(body, {"status", "devices"}))) {
    auto id = device_id(device);
    check_device_status(out, at, device, allocated.contains(id));
    if (!seen.insert(id).second) out.duplicate(at, id);
  }
  if (!allocation) return;
  if (before && before->is_object())
    check_immutable(out, status_at / "allocation", api::find(body, {"status", "allocation"}), before,
                    "resource.v1.AllocationResult");
  else
    check_allocation(out, status_at / "allocation", *allocation, known);
}

} // namespace troupe::policies::validation
