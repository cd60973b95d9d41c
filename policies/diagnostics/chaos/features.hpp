#pragma once
#include "policies/diagnostics/chaos/scenario.hpp"

/// Swarm testing (Groce et al., ISSTA 2012): each seed uses a random subset of the features. Omitting features matters
/// as much as combining them, because one can hide the bugs of another. For example, steady writes prevent renewal
/// windows.
namespace troupe::policies::chaos {

/// Picks each of the scenario's `features` with a probability of 50%.
[[nodiscard]] std::set<feature> choose_features(const scenario& base, std::uint64_t seed);

/// Returns an ordinary scenario that has the cluster, workloads and faults of the chosen features, and a random subset
/// of the kinds of random faults. A scenario without `features` is returned unchanged.
[[nodiscard]] scenario combine_features(const scenario& base, std::uint64_t seed);

} // namespace troupe::policies::chaos
