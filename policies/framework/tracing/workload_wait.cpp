#include "policies/framework/tracing/workload_wait.hpp"

namespace troupe::tracing {

namespace {

bool job_needs_a_pod(const api::json::object& job) {
  for (const auto& condition : api::list_at(job, {"status", "conditions"}))
    if (api::string_at(condition, {"status"}) == "True" && api::string_at(condition, {"type"}) != "Suspended")
      return false;
  constexpr std::string_view built_in = "kubernetes.io/job-controller";
  return api::int_at(job, {"status", "active"}) == 0 && api::int_at(job, {"spec", "parallelism"}, 1) > 0 &&
         !api::bool_at(job, {"spec", "suspend"}) && api::string_at(job, {"spec", "managedBy"}, built_in) == built_in;
}

} // namespace

bool is_workload_type(std::string_view type) {
  return type == "deployments.apps" || type == "replicasets.apps" || type == "statefulsets.apps" ||
         type == "daemonsets.apps" || type == "jobs.batch" || type == "replicationcontrollers";
}

std::string_view workload_wait(std::string_view type, const api::json::object& workload) {
  if (!api::string_at(workload, {"metadata", "deletionTimestamp"}).empty()) return {};
  if (type == "jobs.batch") return job_needs_a_pod(workload) ? "waits for its controller to create a pod" : "";
  const auto reported = [&](std::string_view field) { return api::int_at(workload, {"status", field}); };
  if (reported("observedGeneration") < api::int_at(workload, {"metadata", "generation"}))
    return "waits for its controller";
  if (type == "deployments.apps") return {}; // Its ReplicaSets show the rest.
  const bool is_daemon = type == "daemonsets.apps";
  const auto wanted = is_daemon ? reported("desiredNumberScheduled") : api::int_at(workload, {"spec", "replicas"});
  if (reported(is_daemon ? "currentNumberScheduled" : "replicas") < wanted) return "has not created all of its pods";
  constexpr std::int64_t max_traced_delay = 60; // Work queues do not carry a trace across a longer delay.
  const auto delay = api::int_at(workload, {"spec", "minReadySeconds"});
  const auto ready = reported(is_daemon ? "numberReady" : "readyReplicas");
  const auto available = reported(is_daemon ? "numberAvailable" : "availableReplicas");
  return delay > 0 && delay <= max_traced_delay && available < ready ? min_ready_wait : std::string_view();
}

} // namespace troupe::tracing
