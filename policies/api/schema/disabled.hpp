#pragma once
#include "policies/api/json.hpp"
#include "policies/api/resource.hpp"

namespace troupe::policies::schema {

/// Takes the fields out whose feature is off in the release that is served (`tables/off.json`), as Kubernetes does
/// without a word. A field that `old` has somewhere stays: what was stored before goes on working.
void drop_disabled(const api::group_version_kind& kind, api::json::object& body, const api::json::object* old);

} // namespace troupe::policies::schema
