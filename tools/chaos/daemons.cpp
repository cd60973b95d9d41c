#include "tools/chaos/simulated_run.hpp"
#include <fmt/format.h>

// Daemon sets: one pod on each node, however nodes come and go.
namespace troupe::tools::chaos {

namespace apiserver = actors::apiserver;
namespace json = api::json;

namespace {

const apiserver::resource_path daemon_sets{"apps", "v1", "daemonsets"};

std::string daemons_name(std::uint32_t number) { return fmt::format("agent-{}", number); }

json::object with_image(const std::string& image) {
  json::object main{{"name", "main"}, {"image", image}}, pod_spec;
  pod_spec["containers"].emplace_array().push_back(std::move(main));
  return pod_spec;
}

/// Either may be zero, not both.
json::object update_strategy(std::uint64_t unavailable, std::uint64_t surge) {
  return {{"type", "RollingUpdate"}, {"rollingUpdate", {{"maxUnavailable", unavailable}, {"maxSurge", surge}}}};
}

} // namespace

void simulated_run::place_daemons() {
  auto& load = scenario_.load.daemons;
  for (std::uint32_t n = 0; n < load.sets; ++n) {
    auto name = daemons_name(n);
    json::object pod{{"metadata", {{"labels", {{"app", name}}}}}, {"spec", with_image("agent:1")}};
    json::object spec{{"selector", {{"matchLabels", {{"app", name}}}}}, {"template", std::move(pod)}};
    insist(apiserver::create(apiserver::admin(), daemon_sets,
                             {{"apiVersion", "apps/v1"},
                              {"kind", "DaemonSet"},
                              {"metadata", {{"name", name}, {"namespace", "default"}}},
                              {"spec", std::move(spec)}}));
    at(begin_ms_ + load.every_ms * (n + 1) / load.sets, [this, n] { change_daemons(n); });
  }
}

/// Mostly another image; sometimes pods are replaced in another way from now on.
void simulated_run::change_daemons(std::uint32_t number) {
  json::object spec;
  if (chance_.below(3) > 0)
    spec["template"] = json::object{{"spec", with_image(fmt::format("agent:{}", ++tokens_))}};
  else if (chance_.percent(50))
    spec["updateStrategy"] = update_strategy(0, 1 + chance_.below(2));
  else
    spec["updateStrategy"] = update_strategy(1 + chance_.below(2), 0);
  insist(apiserver::strategic_patch(apiserver::admin(), daemon_sets, {"default", daemons_name(number)},
                                    json::object{{"spec", std::move(spec)}}));
  auto every = scenario_.load.daemons.every_ms;
  at(now_ms() + every / 2 + chance_.below(every), [this, number] { change_daemons(number); });
}

void simulated_run::daemons_waiting(std::vector<std::string>& out) const {
  for (std::uint32_t n = 0; begin_ms_ > 0 && n < scenario_.load.daemons.sets; ++n) {
    auto* stored = history_.last("/registry/daemonsets.apps/default/" + daemons_name(n));
    auto* set = stored ? document(stored->key, stored->value.get()) : nullptr;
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
