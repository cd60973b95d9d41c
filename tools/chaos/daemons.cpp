#include "tools/chaos/simulated_run.hpp"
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

} // namespace

void simulated_run::place_daemons() {
  auto& load = scenario_.load.daemons;
  for (std::uint32_t n = 0; n < load.sets; ++n) {
    auto name = daemons_name(n);
    json::object spec{{"selector", app_selector(name)}, {"template", app_template(name, main_container("agent:1"))}};
    create_object(daemon_sets, manifest("apps/v1", "DaemonSet", name, "default", std::move(spec)));
    at(begin_ms_ + load.every_ms * (n + 1) / load.sets, [this, n] { change_daemons(n); });
  }
}

/// Mostly another image; sometimes pods are replaced in another way from now on.
void simulated_run::change_daemons(std::uint32_t number) {
  json::object spec;
  if (chance_.below(3) > 0)
    spec = container_patch(main_container(fmt::format("agent:{}", ++tokens_)));
  else if (chance_.percent(50))
    spec["updateStrategy"] = update_strategy(0, 1 + chance_.below(2));
  else
    spec["updateStrategy"] = update_strategy(1 + chance_.below(2), 0);
  patch_spec(daemon_sets, daemons_name(number), std::move(spec));
  after_about(scenario_.load.daemons.every_ms, [this, number] { change_daemons(number); });
}

void simulated_run::daemons_waiting(std::vector<std::string>& out) const {
  for (std::uint32_t n = 0; begin_ms_ > 0 && n < scenario_.load.daemons.sets; ++n) {
    auto* set = stored("daemonsets.apps", daemons_name(n));
    auto number = [&](std::string_view field) { return set ? api::int_at(*set, {"status", field}) : -1; };
    auto nodes = static_cast<std::int64_t>(objects("nodes").size());
    if (!set || number("observedGeneration") < api::int_at(*set, {"metadata", "generation"}) ||
        number("desiredNumberScheduled") != nodes || number("updatedNumberScheduled") != nodes ||
        number("numberAvailable") != nodes)
      out.push_back(fmt::format("DaemonSet {} has {} desired pods on {} nodes ({} updated, {} available)",
                                daemons_name(n), number("desiredNumberScheduled"), nodes,
                                number("updatedNumberScheduled"), number("numberAvailable")));
  }
}

} // namespace troupe::tools::chaos
