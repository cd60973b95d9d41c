#pragma once
#include "policies/framework/node_record.hpp"
#include <chrono>
#include <set>

/// Each update sends all node records to every worker, which parses and saves them. With one update for each join,
/// building a cluster would take cubic time, so updates about other workers are combined.
namespace troupe::policies::cluster {

/// Returns the nodes that need a change of the records at once. A removal or a change of a control-plane node concerns
/// all nodes. Any other change concerns the control plane and the changed node.
[[nodiscard]] std::set<std::uint64_t> urgent_recipients(const std::vector<node_record>& before,
                                                        const std::vector<node_record>& after);

/// The minimum time between two updates of the remaining nodes. It is zero in small clusters.
[[nodiscard]] std::chrono::milliseconds roster_update_interval(std::size_t nodes) noexcept;

} // namespace troupe::policies::cluster
