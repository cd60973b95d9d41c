#pragma once
#include "policies/api/json.hpp"
#include "policies/api/status.hpp"

// The API server's rules for a new Pod, for static pods, which do not pass through it.
namespace troupe::policies::kinds {

void set_pod_defaults(api::json::object& pod);
/// Returns no errors for a valid Pod. `pod` must have its defaults.
[[nodiscard]] api::field_errors validate_new_pod(const api::json::object& pod);

} // namespace troupe::policies::kinds
