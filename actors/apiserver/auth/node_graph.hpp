#pragma once
#include "actors/framework/informer/interface.hpp"
#include "policies/apiserver/authorization/node_graph.hpp"

namespace troupe::actors::informer {

/// Brings a graph of nodes up to an update of pods or persistentvolumes.
void apply(policies::authorization::node_graph& graph, const update& u);

} // namespace troupe::actors::informer
