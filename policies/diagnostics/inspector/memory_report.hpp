#pragma once
#include "policies/api/json.hpp"
#include <string>

namespace troupe::policies::inspection {

/// Formats one node of the response of /troupe/v1/inspect/memory. The lists of types and namespaces show their `rows`
/// largest entries and the sum of the others, or all entries if `rows` is 0.
[[nodiscard]] std::string memory_text(const api::json::object& node, std::size_t rows);

} // namespace troupe::policies::inspection
