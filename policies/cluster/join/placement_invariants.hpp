#pragma once
#include "policies/framework/node_record.hpp"
#include <span>

/// What every change of placement preserves. Each function throws `invariant_violation`.
namespace troupe::policies::joining {

/// Checks two versions of one member's record, of which `after` is about to replace `before`.
void check_record_change(const cluster::node_record& before, const cluster::node_record& after);

/// Checks two states of a cluster's records. Without a store and an API server, no change could be undone.
void check_cluster_change(std::span<const cluster::node_record> before, std::span<const cluster::node_record> after);

} // namespace troupe::policies::joining
