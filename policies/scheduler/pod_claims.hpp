#pragma once
#include "policies/api/storage/storage.hpp"
#include "policies/scheduler/framework.hpp"

/// The claims of a pod as the scheduler's volume plugins see them.
namespace troupe::policies::scheduling {

struct claims_view {
  /// Why no node will do, whatever it offers: a claim is missing, or waits for a volume that is not chosen here.
  status refused;
  struct bound_volume {
    api::object_ptr volume;                      ///< null: it is gone
    std::optional<std::vector<node_term>> nodes; ///< where it can be reached; empty: everywhere
    [[nodiscard]] bool reaches(const node_info& node) const;
  };
  std::vector<bound_volume> bound;
  /// A claim that gets its volume with the node, and what would do for it: of its own first, then the smallest.
  struct waiting_claim {
    api::object_ptr claim;
    std::vector<bound_volume> candidates;
    /// Nodes where there is room to make one; empty: nobody knows, and all are tried.
    std::optional<std::vector<volumes::storage_pool>> room = {};
    [[nodiscard]] bool has_room(const node_info& node) const;
  };
  std::vector<waiting_claim> waiting; ///< the smallest first
};

/// Made once for an attempt. A pod without claims has nothing in it.
[[nodiscard]] const claims_view& claims_of(const cycle& c);

/// Whether a pod uses the claim.
[[nodiscard]] bool uses_claim(const pod_info& pod, const api::object& claim) noexcept;

} // namespace troupe::policies::scheduling
