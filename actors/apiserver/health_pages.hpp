#pragma once
#include "policies/apiserver/routing/health.hpp"

namespace troupe::actors::apiserver {

/// Serves a health endpoint, and counts the results of its checks for `/metrics/slis`.
[[nodiscard]] policies::routing::health_response health_page(std::string_view path, std::string_view raw_query,
                                                             const policies::routing::server_health& state);

/// The text of `/metrics/slis`.
[[nodiscard]] std::string health_metrics(const policies::routing::server_health& state);

} // namespace troupe::actors::apiserver
