#include "policies/cluster/join/placement_invariants.hpp"
#include "policies/framework/invariant.hpp"
#include <algorithm>

namespace troupe::policies::joining {

void check_record_change(const cluster::node_record& before, const cluster::node_record& after) {
  // An older release writes no placement, and a node that runs one has the components of its roles.
  if (!after.placed || after.removed) return;
  const auto& placed = *after.placed;
  invariant(after.control_plane == placed.components.has_any(cluster::trusted_components),
            "exactly the hosts of the store and the API server are trusted");
  if (!before.placed) return;
  // Hosts keep the placement with the highest generation.
  invariant(placed.generation > before.placed->generation ||
                (placed.generation == before.placed->generation && placed.components == before.placed->components),
            "each change of a node's components has a higher generation");
}

void check_cluster_change(std::span<const cluster::node_record> before, std::span<const cluster::node_record> after) {
  for (const auto needed : {cluster::component::store, cluster::component::apiserver}) {
    const auto has_it = [needed](const cluster::node_record& node) { return node.has(needed); };
    invariant(std::ranges::any_of(after, has_it) || std::ranges::none_of(before, has_it),
              "a member has the store, and a member has the API server");
  }
  for (const auto& old : before) {
    const auto current = std::ranges::find(after, old.id, &cluster::node_record::id);
    invariant(current != after.end(), "a node's record is kept, so that its ID is never reused");
    if (*current != old) check_record_change(old, *current);
  }
}

} // namespace troupe::policies::joining
