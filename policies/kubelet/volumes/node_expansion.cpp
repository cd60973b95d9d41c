#include "policies/kubelet/volumes/node_expansion.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/storage/storage.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/kubelet/volumes/node_drivers.hpp"
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

/// Older resizers set only a condition, and would never clear a resize status.
bool has_resize_status(corev1::persistent_volume_claim claim) {
  return !claim.status().allocated_resource_statuses()["storage"].empty();
}

} // namespace

api::json::object expansion_started(const api::object& claim) {
  api::json::object body(claim.body(), api::json::storage_ptr());
  if (has_resize_status(claim))
    corev1::persistent_volume_claim_editor(body).status().set_in_allocated_resource_statuses("storage",
                                                                                             "NodeResizeInProgress");
  return body;
}

api::json::object expansion_failed(const api::object& claim, const error& cause, api::time_point now) {
  api::json::object body(claim.body(), api::json::storage_ptr());
  if (!has_resize_status(claim) || !volumes::is_final_error(cause.code())) return body;
  const auto status = corev1::persistent_volume_claim_editor(body).status();
  // The resizer turns to a changed request only after the node has given up on the current one.
  const bool superseded = status.view().allocated_resources()["storage"] != volumes::request_of(claim);
  if (superseded || cause.code() == error_code::invalid_argument || cause.code() == error_code::not_found)
    status.set_in_allocated_resource_statuses("storage", "NodeResizeInfeasible");
  const auto message = fmt::format("failed to expand pvc with {}", cause);
  controllers::replace_condition(status.document(), {"NodeResizeError", "True", "", message}, now);
  return body;
}

} // namespace troupe::policies::node
