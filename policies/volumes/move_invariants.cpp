#include "policies/volumes/move_invariants.hpp"
#include <algorithm>

namespace troupe::policies::cluster {

std::optional<std::string_view> violated_invariant(const std::vector<moving_volume>& volumes) {
  for (const auto& volume : volumes) {
    const auto& own = volume.is_on_target ? volume.target : volume.source;
    const auto& other = volume.is_on_target ? volume.source : volume.target;
    // Otherwise, two pods could write to different copies.
    if (other.is_visible()) return "only the copy on a volume's node is visible";
    if (own.state == volume_copy::visibility::absent || !own.is_current)
      return "the copy on a volume's node has every write";
    if (!own.is_visible() && !volume.is_blocked) return "no pod can be scheduled while a volume's copy is hidden";
    // A pod cannot run with volumes on two nodes.
    const auto disagrees = [&](const moving_volume& each) {
      return each.is_decided && each.is_on_target != volume.is_on_target;
    };
    if (volume.is_decided && std::ranges::any_of(volumes, disagrees)) return "the volumes of a move end on one node";
  }
  return std::nullopt;
}

} // namespace troupe::policies::cluster
