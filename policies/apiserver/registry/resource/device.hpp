#pragma once
#include "policies/api/view.hpp"
#include "policies/apiserver/validation/report.hpp"

/// What the rules of devices and those of claims for devices share.
namespace troupe::policies::validation {

/// Most requests of a claim, and most devices that it gets.
inline constexpr std::size_t device_requests_max = 32;

/// The name of a request, a device or a counter: a DNS label.
void check_device_label(report& out, const field_path& at, std::string_view name);
/// The name of a driver: a subdomain in any case, of at most 63 characters.
void check_driver_name(report& out, const field_path& at, std::string_view name);
/// The name of a pool: subdomains with slashes between them.
void check_pool_name(report& out, const field_path& at, std::string_view name);
/// The name of an attribute or a capacity: a C identifier, which may follow a domain and a slash.
void check_attribute_name(report& out, const field_path& at, std::string_view name);
void check_device_taint(report& out, const field_path& at, const json::object& taint);
/// The capacity that a claim requests or consumes.
void check_capacity_amounts(report& out, const field_path& at, api::resource_list amounts);
/// `bindingConditions` and `bindingFailureConditions` of a device.
void check_binding_conditions(report& out, const field_path& at, const json::object& device);
/// `capacity` of a device. Only a device that claims can share may have a request policy.
void check_device_capacity(report& out, const field_path& at, const json::object& capacity, bool shared);
/// A document that a driver understands: a JSON object.
void check_driver_data(report& out, const field_path& at, const json::value* data);

/// Complains about entries that have the same name as one before.
void check_distinct(report& out, const field_path& at, const json::array* list, std::string_view name);

} // namespace troupe::policies::validation
