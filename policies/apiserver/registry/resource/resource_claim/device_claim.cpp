#include "policies/apiserver/registry/resource/resource_claim/device_claim.hpp"
#include "policies/api/devices/selector.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/fields/resource_v1.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/registry/core/pod/template.hpp"
#include "policies/apiserver/registry/resource/device.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <algorithm>

/// Classes of devices, and what claims ask for.
namespace troupe::policies::validation {

namespace {

constexpr std::size_t entries_max = 32, alternatives_max = 8, expression_bytes_max = std::size_t{10} * 1024;

void check_device_toleration(report& out, const resourcev1::device_toleration_field& toleration) {
  check_name_unless_empty(out, toleration.key(), is_qualified_name);
  const auto op = toleration.operator_(), value = toleration.value();
  check_one_of(out, op, {"Equal", "Exists"});
  if (op == "Exists" && !value.empty()) out.invalid(value, "must be empty for operator `Exists`");
  if (op == "Equal") check_format(out, value, is_label_value);
  if (!toleration.effect().empty()) check_one_of(out, toleration.effect(), {"NoExecute", "NoSchedule", "None"});
}

void check_device_selectors(report& out, const list_field<resourcev1::device_selector_field>& selectors) {
  if (!fits(out, selectors, entries_max)) return;
  for (const auto& selector : selectors) {
    const auto expression = selector.cel().expression();
    if (!selector.cel().is_set())
      out.required(selector.cel());
    else if ((*expression).size() > expression_bytes_max)
      out.too_long(expression, expression_bytes_max);
    else if (auto compiled = dra::selector::compile(*expression); !compiled)
      out.invalid_if_new(expression, *expression, {compiled.error().message()});
    else if (compiled->too_complex())
      out.forbidden(expression, "too complex, exceeds cost limit");
  }
}

/// What `exactly` and each entry of `firstAvailable` have in common.
void check_wanted_devices(report& out, const resourcev1::exact_device_request_field& request) {
  check_required_name(out, request.device_class_name(), is_dns_subdomain);
  check_device_selectors(out, request.selectors());
  const auto mode = request.allocation_mode();
  const auto count = request.count();
  if (mode == "All" && count != 0) out.invalid(count, "must not be specified when allocationMode is 'All'");
  if (mode == "ExactCount" && *count <= 0) out.invalid(count, "must be greater than zero");
  check_supported(out, mode, {"All", "ExactCount"});
  for (const auto& toleration : request.tolerations())
    check_device_toleration(out, toleration);
  check_capacity_amounts(out, request.capacity().requests(), request.capacity().requests().if_object());
}

void check_request(report& out, const resourcev1::device_request_field& request) {
  constexpr std::string_view choice = "exactly one of `exactly` or `firstAvailable` is required";
  check_required_name(out, request.name(), is_dns_label);
  const auto exactly = request.exactly();
  const auto list = request.first_available();
  if (!exactly && list.empty()) return out.required(request, choice);
  if (exactly && !list.empty())
    return out.invalid(request, nullptr, std::string(choice) + ", but multiple fields are set");
  if (exactly) return check_wanted_devices(out, exactly);
  if (!fits(out, list, alternatives_max)) return;
  for (const auto& subrequest : list) {
    check_required_name(out, subrequest.name(), is_dns_label);
    check_wanted_devices(out, field_cast<resourcev1::exact_device_request_field>(subrequest));
  }
  check_distinct(out, list, list.if_array(), "name");
}

void check_constraint(report& out, const resourcev1::device_constraint_field& constraint,
                      const device_request_names& known) {
  known.check(out, constraint.requests());
  for (const auto& attribute : {constraint.match_attribute(), constraint.distinct_attribute()}) {
    if (!attribute.is_set()) continue;
    check_attribute_name(out, attribute, *attribute);
    if ((*attribute).find('/') == std::string_view::npos)
      out.invalid(attribute, "a fully qualified name must be a domain and a name separated by a slash");
    return;
  }
  out.required(constraint,
               R"(exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set)");
}

/// Parameters for the driver of a device.
void check_device_config(report& out, const resourcev1::opaque_device_configuration_field& opaque) {
  if (!opaque) return out.required(opaque);
  check_driver_name(out, opaque.driver(), *opaque.driver());
  check_driver_data(out, opaque.parameters(), opaque.parameters().raw());
}

void check_claim(report& out, const resourcev1::device_claim_field& devices) {
  const device_request_names known(devices);
  if (const auto requests = devices.requests(); fits(out, requests, device_requests_max)) {
    for (const auto& request : requests)
      check_request(out, request);
    check_distinct(out, requests, requests.if_array(), "name");
  }
  if (fits(out, devices.constraints(), entries_max))
    for (const auto& constraint : devices.constraints())
      check_constraint(out, constraint, known);
  if (fits(out, devices.config(), entries_max))
    for (const auto& config : devices.config()) {
      known.check(out, config.requests());
      check_device_config(out, config.opaque());
    }
}

} // namespace

device_request_names::device_request_names(const resourcev1::device_claim_field& devices) {
  for (const auto& request : devices.requests()) {
    known_.emplace(*request.name());
    for (const auto& subrequest : request.first_available())
      known_.insert(std::string(*request.name()).append("/").append(*subrequest.name()));
  }
}

void device_request_names::check(report& out, const string_field& name) const {
  if (!known_.contains(*name))
    out.invalid(
        name, "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'");
}

void device_request_names::check(report& out, const list_field<string_field>& names) const {
  if (!fits(out, names, device_requests_max)) return;
  std::set<std::string_view> seen;
  for (const auto& name : names) {
    check(out, name);
    if (!seen.insert(*name).second) out.duplicate(name);
  }
}

void check_device_class(report& out, const json::object& body) {
  const auto spec = resourcev1::device_class_field(body).spec();
  check_device_selectors(out, spec.selectors());
  if (fits(out, spec.config(), entries_max))
    for (const auto& config : spec.config())
      check_device_config(out, config.opaque());
  if (const auto name = spec.extended_resource_name(); name.is_set() && !is_extended_resource(*name))
    out.invalid(name, "must be a valid extended resource name");
}

void check_resource_claim(report& out, const json::object& body) {
  // The spec is immutable, so a user could not fix an error in a stored one.
  if (!out.updates()) check_claim(out, resourcev1::resource_claim_field(body).spec().devices());
}

void check_resource_claim_update(report& out, const json::object& body, const json::object& old) {
  if (!schema::equal_at(schema::builtin_type("resource.v1.ResourceClaim"), body, old, {"spec"}))
    out.invalid_shown(spec_at, shown(api::find(body, {"spec"})), immutable);
}

void check_resource_claim_template_update(report& out, const json::object& body, const json::object& old) {
  if (!schema::equal_at(schema::builtin_type("resource.v1.ResourceClaimTemplate"), body, old, {"spec"}))
    out.invalid_shown(spec_at, shown(api::find(body, {"spec"})), immutable);
}

void check_resource_claim_template(report& out, const json::object& body) {
  const auto spec = resourcev1::resource_claim_template_field(body).spec();
  if (!spec || out.updates()) return;
  check_template_metadata(out, spec, spec.document());
  check_claim(out, spec.spec().devices());
}

// What was allocated to a claim, and who uses it.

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
