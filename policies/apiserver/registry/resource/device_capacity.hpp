#pragma once
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

/// How much a device has of something. Only a device that several claims may share says what each can ask for.
void check_device_capacity(report& out, const field_path& at, const json::object& capacity, bool shared);

} // namespace troupe::policies::validation
