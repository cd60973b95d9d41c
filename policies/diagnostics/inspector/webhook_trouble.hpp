#pragma once
#include "policies/diagnostics/inspector/why.hpp"

namespace troupe::policies::inspection {

/// The webhook that could not be called, by the conditions and events of a workload; empty if there is none.
[[nodiscard]] std::string failed_webhook(const api::json::object& object, const std::vector<api::json::object>& events);

/// Whether the pods of a workload are those behind the Service.
[[nodiscard]] bool runs_pods_of(const api::json::object& workload, const api::json::object& service);

/// Which configuration stands in the way of the object's pods, and whether they are the webhook's own.
[[nodiscard]] reason webhook_reason(const api::json::object& object, const webhook_evidence& webhook);

} // namespace troupe::policies::inspection
