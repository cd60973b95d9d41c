#include "policies/diagnostics/chaos/autoscaled.hpp"
#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// Autoscalers, and people who know better: the load never changes, and so in the end the size is that of before.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;
using policies::chaos::autoscaled;

namespace {

const apiserver::resource_path autoscalers{"autoscaling", "v2", "horizontalpodautoscalers"};

struct constant_load {
  const char* name;
  const char* usage; ///< of each pod, which requests 100m
};
/// Half of the request is aimed at.
constexpr constant_load constant_loads[] = {{"above", "80m,8Mi"}, {"within", "48m,8Mi"}, {"below", "10m,8Mi"}};

json::object loaded_deployment(const std::string& name, const char* usage) {
  auto container = main_container("load:1");
  api::ensure_object(container, {"resources", "requests"})["cpu"] = "100m";
  auto pod = app_template(name, std::move(container));
  api::ensure_object(pod, {"metadata", "annotations"})["troupe.dev/hollow-usage"] = usage;
  return replicated("Deployment", name, "default", autoscaled::least, std::move(pod));
}

/// It shrinks after one minute instead of five, so that a run comes to rest in time.
json::object autoscaler_of(const std::string& name) {
  json::object half{{"type", "Utilization"}, {"averageUtilization", 50}};
  json::object spec{{"minReplicas", autoscaled::least},
                    {"maxReplicas", autoscaled::most},
                    {"scaleTargetRef", {{"apiVersion", "apps/v1"}, {"kind", "Deployment"}, {"name", name}}},
                    {"behavior", {{"scaleDown", {{"stabilizationWindowSeconds", 60}}}}}};
  spec["metrics"].emplace_array().push_back(
      json::object{{"type", "Resource"}, {"resource", {{"name", "cpu"}, {"target", std::move(half)}}}});
  return manifest("autoscaling/v2", "HorizontalPodAutoscaler", name, "default", std::move(spec));
}

/// Sometimes to a size that the autoscaler may not have.
void scale_by_hand(run_context& run, const std::string& name) {
  auto size = static_cast<std::int64_t>(1 + run.chance().below(autoscaled::most + 2));
  run.insist(apiserver::strategic_patch(
      apiserver::admin(), deployments, {"default", name},
      json::object{
          {"metadata", {{"annotations", {{autoscaled::by_hand, fmt::format("{} ({})", size, run.next_token())}}}}},
          {"spec", {{"replicas", size}}}}));
  run.after_about(run.load().autoscalers.every_ms, [&run, name] { scale_by_hand(run, name); });
}

} // namespace

void place_autoscalers(run_context& run) {
  auto& load = run.load().autoscalers;
  for (std::uint32_t n = 0; n < load.sets; ++n)
    for (auto& l : constant_loads) {
      auto name = fmt::format("{}-{}", l.name, n);
      run.create_object(deployments, loaded_deployment(name, l.usage));
      run.create_object(autoscalers, autoscaler_of(name));
      run.at(run.begin_ms() + load.every_ms / 2 + run.chance().below(load.every_ms),
             [&run, name] { scale_by_hand(run, name); });
    }
}

void autoscalers_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().autoscalers.sets; ++n)
    for (auto& l : constant_loads) {
      auto name = fmt::format("{}-{}", l.name, n);
      auto* d = run.store().stored("deployments.apps", name);
      auto set = d ? api::string_at(*d, {"metadata", "annotations", autoscaled::by_hand}) : std::string_view();
      auto wanted = autoscaled::size_at_rest(autoscaled::load_of(name).value(),
                                             set.empty() ? autoscaled::least : std::stoll(std::string(set)));
      if (auto is = d ? api::int_at(*d, {"spec", "replicas"}) : -1; is != wanted)
        out.push_back(fmt::format("{} has {} replicas, but its load requires {}", name, is, wanted));
    }
}

} // namespace troupe::tools::chaos
