#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <string_view>

namespace troupe::policies::node {

/// One entry of containerStatuses, initContainerStatuses or ephemeralContainerStatuses. `runtime`: the name that stands
/// before ids.
[[nodiscard]] api::json::object container_status(corev1::pod pod, const container_ref& container,
                                                 const container_record& record, std::string_view runtime = "troupe");

/// The whole status of a pod as its kubelet sees it. Members of the present status that are not the kubelet's
/// (nominatedNodeName, resize) stay.
[[nodiscard]] api::json::object pod_status(corev1::pod pod, const pod_record& record, api::time_point now);

/// The record that explains the present status of a pod, for a kubelet that starts anew and finds no trace of the pod
/// in its runtime: containers that had ended stay ended, those that ran count as lost (exit code 137, as Kubernetes).
[[nodiscard]] pod_record record_of(corev1::pod pod);

/// The total requests of a pod's containers and its overhead, as a ResourceList. A container whose resize is pending
/// counts with the requests that it runs with.
[[nodiscard]] api::json::object allocated_requests(corev1::pod pod, const pod_record& record);

/// Pending, Running, Succeeded or Failed (kubelet getPhase). A pod is not Succeeded or Failed before all of its
/// containers have ended.
[[nodiscard]] std::string_view pod_phase(corev1::pod pod, const pod_record& record);

/// The conditions that a kubelet sets, in Kubernetes' order. Transition times of conditions in the pod's present status
/// stay where the status did not change; conditions of others, as those of readiness gates, are kept behind them.
[[nodiscard]] api::json::array pod_conditions(corev1::pod pod, const pod_record& record, std::string_view phase,
                                              api::time_point now);

} // namespace troupe::policies::node
