#pragma once
#include "actors/apiserver/operation.hpp"
#include "policies/apiserver/pipeline/applied.hpp"

namespace troupe::actors::apiserver {

/// What the call of the operation, a patch by server-side apply, asks for.
[[nodiscard]] policies::pipeline::apply_request apply_request_of(const operation& op, api::time_point now);

} // namespace troupe::actors::apiserver
