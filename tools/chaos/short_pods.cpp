#include "policies/api/quantity.hpp"
#include "policies/api/views/core_v1.hpp"
#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// The workloads `oneShotJobs` and `competingPods`, with their checks `jobs` and `capacity`.
namespace troupe::tools::chaos {

namespace {

constexpr std::string_view one_shot_prefix = "once-";

/// A pod template whose container succeeds after one second.
json::object short_pod(json::object container) {
  auto out = app_template("short", std::move(container));
  api::ensure_object(out, {"metadata", "annotations"})["troupe.dev/hollow-exit"] = "0,1";
  api::ensure_object(out, {"spec"})["restartPolicy"] = "Never";
  return out;
}

} // namespace

void create_one_shot_job(run_context& run) {
  json::object spec{
      {"backoffLimit", 0}, {"ttlSecondsAfterFinished", 1}, {"template", short_pod(main_container("work:1"))}};
  const auto name = fmt::format("{}{}", one_shot_prefix, run.next_token());
  run.create_object({"batch", "v1", "jobs"}, manifest("batch/v1", "Job", name, "default", std::move(spec)));
}

void checker::check_job_pod(const json::object* object) {
  const corev1::pod pod(object);
  if (!pod.name().starts_with(one_shot_prefix)) return;
  const std::string name(pod.name());
  run_.hold("jobs", job_runs_.pod_stored(std::string(pod.labels()["batch.kubernetes.io/controller-uid"]), name));
  if (pod.status().phase() == "Succeeded") run_.hold("jobs", job_runs_.succeeded(name));
}

std::int64_t allocatable_milli_cpu(const run_context& run, std::uint64_t node) {
  const auto* last = run.store().history().last("/registry/nodes/" + run.world().name(node));
  const auto* object = last ? run.store().document(last->key, last->value.get()) : nullptr;
  const auto cpu = api::quantity::parse(object ? api::string_at(*object, {"status", "allocatable", "cpu"}) : "");
  return cpu ? cpu->milli() : 0;
}

/// No two pods of a batch fit on one node. Some name their node, so that only the kubelet can reject them.
void create_competing_pods(run_context& run, checker& checks) {
  const auto nodes = run.world().nodes_with(policies::cluster::component::kubelet);
  if (nodes.empty()) return;
  const auto node = nodes[run.chance().below(nodes.size())];
  auto container = main_container("work:1");
  policies::chaos::pod_demand demand;
  if (run.chance().percent(50)) {
    demand.milli_cpu = allocatable_milli_cpu(run, node) / 2 + 1;
    api::ensure_object(container, {"resources", "requests"})["cpu"] = fmt::format("{}m", demand.milli_cpu);
  } else {
    demand.host_port = 9'000;
    container["ports"].emplace_array().push_back(json::object{{"containerPort", 80}, {"hostPort", demand.host_port}});
  }
  for (std::uint32_t n = 0; n < run.load().competing_pods.objects; ++n) {
    const auto name = fmt::format("competing-{}", run.next_token());
    checks.expect_demand(name, demand);
    auto pod = short_pod(container);
    pod["apiVersion"] = "v1";
    pod["kind"] = "Pod";
    api::ensure_object(pod, {"metadata"})["name"] = name;
    api::ensure_object(pod, {"metadata"})["namespace"] = "default";
    if (run.chance().percent(40)) api::ensure_object(pod, {"spec"})["nodeName"] = run.world().name(node);
    run.create_object({"", "v1", "pods"}, std::move(pod));
  }
}

void checker::check_short_pod(std::uint64_t node, const actors::runtime::sandbox_config* pod, bool started) {
  if (!pod) {
    job_runs_.lost(node);
    capacities_.lost(node);
  } else if (!started) {
    capacities_.ended(node, pod->name);
  } else if (pod->name.starts_with(one_shot_prefix)) {
    run_.hold("jobs", job_runs_.started(node, pod->name));
  } else if (const auto demand = demands_.find(pod->name); demand != demands_.end()) {
    run_.hold("capacity", capacities_.started(node, allocatable_milli_cpu(run_, node), pod->name, demand->second));
  }
}

} // namespace troupe::tools::chaos
