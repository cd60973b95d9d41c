#pragma once
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

/// clusterIP(s), ipFamilies and ipFamilyPolicy of a service.
void check_service_addresses(report& out, const corev1::service_spec_field& spec);
/// How they may change.
void check_address_changes(report& out, const corev1::service_spec_field& spec, const corev1::service_spec_field& old);
/// An address that other hosts can reach: not unspecified, loopback or link-local.
void check_ordinary_ip(report& out, const field_path& at, std::string_view ip);

void check_service(report& out, const json::object& body);
void check_service_update(report& out, const json::object& body, const json::object& old);
void check_service_status(report& out, const json::object& body, const json::object&);

} // namespace troupe::policies::validation
