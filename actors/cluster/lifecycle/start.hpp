#pragma once
#include "actors/cluster/lifecycle/pki.hpp"

namespace troupe::actors::cluster {

struct prepared_node {
  cluster_config config;
  pki keys;
};

/// Runs the steps of every start, after cluster.json exists and before any component runs. `flags` comes from the
/// command line. The caller holds the data directory's lock. Throws a `std::runtime_error` if the node must not start.
task<prepared_node> prepare_start(node_context context, cluster_config saved, cluster_config flags);

} // namespace troupe::actors::cluster
