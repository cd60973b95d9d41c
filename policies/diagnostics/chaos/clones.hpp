#pragma once
#include "policies/diagnostics/chaos/history.hpp"

namespace troupe::policies::chaos {

/// Checks a worker that had seen the `original` history up to revision `seen`, and now follows a `copy` of its server
/// at an unknown address. Returns a sentence if the copy lacks a durable write that the worker has seen.
[[nodiscard]] std::string check_followed_copy(std::string_view worker, revision seen, const store_history& original,
                                              const store_history& copy);

} // namespace troupe::policies::chaos
