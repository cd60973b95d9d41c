#pragma once
#include "policies/diagnostics/inspector/gather.hpp"
#include "tools/client/api_client.hpp"

namespace troupe::tools::inspect {

/// Reads the object and what tells about it: its events, its node, what it owns, and the same of what it owns.
[[nodiscard]] api_result<policies::inspection::evidence>
gather(api_client& cluster, const policies::inspection::target& of, const std::string& ns);

} // namespace troupe::tools::inspect
