#include "tools/chaos/workload.hpp"
#include <fmt/format.h>

// Daemon sets: one pod on each node, however nodes come and go.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;

namespace {

const apiserver::resource_path daemon_sets{"apps", "v1", "daemonsets"};

std::string daemons_name(std::uint32_t number) { return fmt::format("agent-{}", number); }

/// Either may be zero, not both.
json::object update_strategy(std::uint64_t unavailable, std::uint64_t surge) {
  return {{"type", "RollingUpdate"}, {"rollingUpdate", {{"maxUnavailable", unavailable}, {"maxSurge", surge}}}};
}

/// Mostly another image; sometimes pods are replaced in another way from now on.
void change_daemons(run_context& run, std::uint32_t number) {
  json::object spec;
  if (run.chance().below(3) > 0)
    spec = container_patch(main_container(fmt::format("agent:{}", run.next_token())));
  else if (run.chance().percent(50))
    spec["updateStrategy"] = update_strategy(0, 1 + run.chance().below(2));
  else
    spec["updateStrategy"] = update_strategy(1 + run.chance().below(2), 0);
  run.patch_spec(daemon_sets, daemons_name(number), std::move(spec));
  run.after_about(run.load().daemons.every_ms, [&run, number] { change_daemons(run, number); });
}

} // namespace

void place_daemons(run_context& run) {
  auto& load = run.load().daemons;
  for (std::uint32_t n = 0; n < load.sets; ++n) {
    auto name = daemons_name(n);
    json::object spec{{"selector", app_selector(name)}, {"template", app_template(name, main_container("agent:1"))}};
    run.create_object(daemon_sets, manifest("apps/v1", "DaemonSet", name, "default", std::move(spec)));
    run.at(run.begin_ms() + load.every_ms * (n + 1) / load.sets, [&run, n] { change_daemons(run, n); });
  }
}

void daemons_waiting(const run_context& run, std::vector<std::string>& out) {
  for (std::uint32_t n = 0; run.begin_ms() > 0 && n < run.load().daemons.sets; ++n) {
    auto* set = run.store().stored("daemonsets.apps", daemons_name(n));
    auto number = [&](std::string_view field) { return set ? api::int_at(*set, {"status", field}) : -1; };
    auto nodes = static_cast<std::int64_t>(run.store().objects("nodes").size());
    if (!set || number("observedGeneration") < api::int_at(*set, {"metadata", "generation"}) ||
        number("desiredNumberScheduled") != nodes || number("updatedNumberScheduled") != nodes ||
        number("numberAvailable") != nodes)
      out.push_back(fmt::format("DaemonSet {} has {} desired pods on {} nodes ({} updated, {} available)",
                                daemons_name(n), number("desiredNumberScheduled"), nodes,
                                number("updatedNumberScheduled"), number("numberAvailable")));
  }
}

} // namespace troupe::tools::chaos
