#pragma once
#include "actors/framework/informer/interface.hpp"
#include "policies/apiserver/authorization/node_graph.hpp"
#include "policies/apiserver/authorization/role_index.hpp"
#include <set>
#include <vector>

namespace troupe::actors::apiserver {

/// A worker's copy of who may do what, kept by the informers of roles and bindings.
struct access_view {
  /// The types whose informers feed it.
  [[nodiscard]] static const std::vector<api::group_resource>& types();
  [[nodiscard]] static bool takes(const api::group_resource& type);
  void apply(const informer::update& update);
  /// Every type has been brought once; before, a refusal may be wrong.
  [[nodiscard]] bool complete() const { return known.size() == types().size(); }

  policies::authorization::role_index roles;
  std::set<api::group_resource> known;
};

/// Applies an update of Pods or PersistentVolumes.
void update_graph(policies::authorization::node_graph& graph, const informer::update& u);

/// A worker's copy of the graph by which nodes are authorized, kept by informers. An informer tells the workers of a
/// pod before it tells the pod's node, so that a node's question about its own pod never comes too early.
struct reference_view {
  /// The types whose informers feed it.
  [[nodiscard]] static const std::vector<api::group_resource>& types();
  [[nodiscard]] static bool takes(const api::group_resource& type);
  void apply(const informer::update& update);
  /// Every type has been brought once; before, nodes are denied what their pods use.
  [[nodiscard]] bool complete() const { return known.size() == types().size(); }

  policies::authorization::node_graph graph;
  std::set<api::group_resource> known;
};

} // namespace troupe::actors::apiserver
