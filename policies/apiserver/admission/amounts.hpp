#pragma once
#include "policies/apiserver/interface/resource_quota.hpp"
#include "policies/apiserver/registry/core/pod/resource_defaults.hpp"

namespace troupe::policies::admission {

using defaulting::read_amounts;

/// What a pod takes at its peak: its containers and sidecars together, or the largest init container, and overhead.
/// Amounts of the pod as a whole go before those of its containers. `list` is "requests" or "limits".
[[nodiscard]] resource_amounts pod_amounts(const api::json::object& pod, std::string_view list);
/// True for an update of a pod's `resize` subresource.
[[nodiscard]] bool resizes_pod(const request& req);
/// "cpu=1,memory=1Gi", sorted.
[[nodiscard]] std::string text_of(const resource_amounts& amounts);

} // namespace troupe::policies::admission
