#pragma once
#include "tools/kubectl/command.hpp"

namespace troupe::tools::kubectl::importing {

/// Returns a report row for each object that an earlier import created, and that is in neither `source` nor the rows
/// `skipped`. Only exported namespaces are compared, because other manifests can be any part of a cluster.
[[nodiscard]] json::array find_leftovers(session& s, const std::vector<json::value>& source,
                                         const json::array& skipped);

} // namespace troupe::tools::kubectl::importing
