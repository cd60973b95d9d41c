#pragma once
#include "policies/diagnostics/chaos/scenario.hpp"
#include <functional>

namespace troupe::policies::chaos {

/// The faults of a run: those of the schedule and those that the seed picks, in the order of their time. Every fault
/// ends within the run. Nothing is spared: a majority of the control plane may be gone for a while, but never for ever.
[[nodiscard]] std::vector<fault> plan_faults(const scenario& s, std::uint64_t seed);

/// One line for people: "at 12.5 s for 3 s: cut master1 master2".
[[nodiscard]] std::string describe(const fault& f, const shape& nodes);
/// The same with names of the caller's.
[[nodiscard]] std::string describe(const fault& f, const std::function<std::string(std::uint64_t)>& name);
/// "master1" to "masterN", then "worker<N+1>" and so on.
[[nodiscard]] std::string node_name(std::uint64_t node, const shape& nodes);

/// The scenario with as few faults as it still fails with, and no longer than it must be: all chance of the plan is
/// spelled out in the schedule. `fails` runs a scenario with the same seed; it is asked at most `tries_max` times.
[[nodiscard]] scenario minimize(const scenario& s, std::uint64_t seed,
                                const std::function<bool(const scenario&)>& fails, std::uint32_t tries_max = 60);

/// The document that `read_scenario` reads.
[[nodiscard]] api::json::object document_of(const scenario& s);

} // namespace troupe::policies::chaos
