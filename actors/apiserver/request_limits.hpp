#pragma once
#include "actors/apiserver/context.hpp"
#include "policies/api/schema/decode.hpp"
#include <algorithm>

namespace troupe::actors::apiserver {

/// Returns the limit for `text::json_weight` of a written object. A write takes up to 256 bytes for each unit, and so
/// at most an eighth of the memory budget.
[[nodiscard]] inline std::size_t object_weight_max(const server_context& server) noexcept {
  return server.env->memory()->share(2048, std::size_t{1} << 16, SIZE_MAX);
}

[[nodiscard]] inline policies::schema::decode_limits request_decode_limits(const server_context& server) noexcept {
  policies::schema::decode_limits out;
  out.values_max = std::min(out.values_max, object_weight_max(server));
  return out;
}

} // namespace troupe::actors::apiserver
