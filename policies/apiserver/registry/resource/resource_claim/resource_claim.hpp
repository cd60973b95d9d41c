#pragma once
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

void check_device_class(report& out, const json::object& body);
void check_resource_claim(report& out, const json::object& body);
void check_resource_claim_update(report& out, const json::object& body, const json::object& old);
void check_resource_claim_template(report& out, const json::object& body);
void check_resource_claim_status(report& out, const json::object& body, const json::object& old);

} // namespace troupe::policies::validation
