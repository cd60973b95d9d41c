#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include "policies/text/error.hpp"

/// What a kubelet writes to a PVC's status while a CSI driver expands the volume on the node. The external resizer
/// reads it to decide whether a user may retry with a smaller size. Each function returns the whole PVC.
namespace troupe::policies::node {

[[nodiscard]] api::json::object expansion_started(const api::object& claim);

/// `cause` is the error of the CSI call. The PVC stays unchanged if the driver may still be working.
[[nodiscard]] api::json::object expansion_failed(const api::object& claim, const error& cause, api::time_point now);

} // namespace troupe::policies::node
