#pragma once
#include "policies/api/json.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::validation {

/// Lines that differ between two texts, with three lines around them, as `diff -u` writes them. Which ones it takes for
/// equal is what Python's difflib would say, so that the answer is that of kube-apiserver. Empty if the texts are
/// equal, and if it would take too long to tell.
[[nodiscard]] std::string unified_diff(std::string_view before, std::string_view after);

/// JSON with a line for each member, one blank deeper at each level.
[[nodiscard]] std::string pretty(const api::json::value& document);

} // namespace troupe::policies::validation
