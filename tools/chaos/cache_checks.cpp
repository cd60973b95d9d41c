#include "actors/diagnostics/simulation/informers.hpp"
#include "actors/framework/health/reporter.hpp"
#include "tools/chaos/simulated_run.hpp"
#include <fmt/format.h>

// The check `informers`, and the workload `bursts` that overflows the buffers on the way to them.
namespace troupe::tools::chaos {

/// An informer may lag, but it must show exactly the revision that it claims.
void simulated_run::check_caches() {
  if (!policies::chaos::checks(scenario_, "informers") || history_.all().empty()) return;
  for (std::uint64_t node = 1; node <= world_.size(); ++node) {
    auto* process = world_.at(node);
    if (!process) continue;
    for (const auto& informer : actors::simulation::informers_of(*process)) {
      if (informer.at <= 0 || informer.at > history_.all().back().at) continue;
      if (std::exchange(informers_checked_[{node, informer.type}], informer.at) != informer.at)
        hold("informers", compare_with_store(informer, history_, informer.at));
    }
    // A cache that has repaired itself would otherwise hide the bug.
    for (const auto& problem : actors::health::problems_of(process->system()))
      if (problem.reason.ends_with("Inconsistent"))
        hold("informers",
             fmt::format("{} reported {} for {}: {}", process->name(), problem.reason, problem.subject, problem.cause));
  }
}

std::string simulated_run::outdated_informer() const {
  if (history_.all().empty()) return {};
  for (std::uint64_t node = 1; node <= world_.size(); ++node) {
    auto* process = world_.at(node);
    if (!process) continue;
    for (const auto& informer : actors::simulation::informers_of(*process))
      if (auto difference = compare_with_store(informer, history_, history_.all().back().at); !difference.empty())
        return difference;
  }
  return {};
}

/// Creates or deletes each ConfigMap of a fixed set, all in the same millisecond.
void simulated_run::write_burst() {
  for (std::uint32_t n = 0; n < scenario_.load.bursts.objects; ++n) {
    const auto name = fmt::format("burst-{}", n);
    if (stored("configmaps", name))
      delete_object(config_maps, {"default", name});
    else
      create_object(config_maps, config_map_with_data(name, "default"));
  }
}

} // namespace troupe::tools::chaos
