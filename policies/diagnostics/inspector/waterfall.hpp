#pragma once
#include "policies/diagnostics/inspector/aligned_trace.hpp"

namespace troupe::policies::inspection {

/// Returns the response of /troupe/v1/inspect/waterfall. With `all`, each span has a row. Otherwise, short steps of the
/// critical path share rows, and only milestones, failures and slow spans are shown beside it.
[[nodiscard]] api::json::object waterfall_document(const aligned_trace& trace, bool all);

} // namespace troupe::policies::inspection
