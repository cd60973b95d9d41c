#pragma once
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

/// The invariants of a volume move. They hold after every step, also if the API server, a node or the volume controller
/// fails. `move_coordinator` asserts them on what it knows, and the model checks them on the true state.
namespace troupe::policies::cluster {

/// A volume's directory on one node.
struct volume_copy {
  enum class visibility : std::uint8_t {
    absent,
    hidden, ///< It is named `.move-ID-NAME`, and no release mounts it.
    visible,
  };
  visibility state{};
  bool is_current = false; ///< It has every write that a pod has made.

  [[nodiscard]] bool is_visible() const { return state == visibility::visible; }
};

/// One volume of a move. The defaults describe it before the move.
struct moving_volume {
  volume_copy source{volume_copy::visibility::visible, true}, target{};
  bool is_on_target = false; ///< The PersistentVolume names the target node.
  bool is_blocked = false;   ///< Its node affinity matches no node.
  bool is_decided = false;   ///< It will not change its node again.
};

/// Returns the first invariant that the volumes of one move violate.
[[nodiscard]] std::optional<std::string_view> violated_invariant(const std::vector<moving_volume>& volumes);

} // namespace troupe::policies::cluster
