#pragma once
#include "policies/api/object.hpp"

namespace troupe::policies::node {

/// Administrators advertise an extended resource by adding it to a Node's `status.capacity`. Returns the merge patch
/// for `status.allocatable` that follows such entries in `stored`. It leaves out the resources in `own`, which is the
/// status that the kubelet reports.
[[nodiscard]] api::json::object extended_resource_changes(const api::json::object& stored,
                                                          const api::json::object& own);

} // namespace troupe::policies::node
