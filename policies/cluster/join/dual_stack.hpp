#pragma once
#include "policies/cluster/interface/join_messages.hpp"
#include "policies/text/error.hpp"

/// The one change that a cluster's network allows: from one IP family to both.
namespace troupe::policies::joining {

/// Returns whether the CIDRs in `wanted` add a second family to those in `current`. A list may also be empty.
[[nodiscard]] bool adds_family(const cluster_settings& current, const cluster_settings& wanted);

/// Returns `current` with the CIDRs of `wanted`, or why they cannot be added. Requires `adds_family`.
[[nodiscard]] error_or<cluster_settings> with_second_family(cluster_settings current, const cluster_settings& wanted);

} // namespace troupe::policies::joining
