#pragma once
#include "policies/scheduler/cluster.hpp"
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The extension points of the scheduling framework (kube-scheduler, scheduling framework). Queue sort is the order of
/// `scheduling_queue`, post-filter is `preemption`; reserve is the assumed pod in `cluster`, permit always agrees, and
/// bind is the scheduler actor's call of the API. The others are members of `plugin`.
namespace troupe::policies::scheduling {

/// What a plugin says of a pod, or of a pod and a node (kube-scheduler framework, status codes).
enum class code : std::uint8_t {
  success,
  error,                          ///< bad input; ends the attempt on all nodes, and needs a reason
  unschedulable,                  ///< does not fit now; evicting other pods may help
  unschedulable_and_unresolvable, ///< does not fit, whatever is evicted
  wait,                           ///< not decided yet
  skip,                           ///< the plugin has nothing to say about this pod
};

/// A code with its reasons in the words that users read. Success costs no allocation.
class [[nodiscard]] status {
public:
  status() = default;
  explicit status(code c) noexcept : code_(c) {}
  status(code c, std::string reason) : code_(c) { reasons_.push_back(std::move(reason)); }
  status(code c, std::vector<std::string> reasons) : code_(c), reasons_(std::move(reasons)) {}

  [[nodiscard]] code what() const noexcept { return code_; }
  [[nodiscard]] bool ok() const noexcept { return code_ == code::success; }
  [[nodiscard]] bool skipped() const noexcept { return code_ == code::skip; }
  [[nodiscard]] bool rejected() const noexcept {
    return code_ == code::unschedulable || code_ == code::unschedulable_and_unresolvable;
  }
  [[nodiscard]] const std::vector<std::string>& reasons() const noexcept { return reasons_; }

private:
  code code_ = code::success;
  std::vector<std::string> reasons_;
};

inline constexpr std::int64_t score_max = 100;

struct neighbour_view; ///< pod_affinity.cpp
struct spread_view;    ///< topology_spread.cpp
struct claims_view;    ///< pod_claims.hpp
struct devices_view;   ///< dynamic_resources.cpp

/// One attempt to place one pod. Pre-filters and pre-scores leave here what their filters and scores need.
struct cycle {
  const pod_info& pod;
  const cluster& all;
  /// Set by a pre-filter: no other node can do. In order of name.
  std::optional<std::vector<std::string>> only_nodes;
  /// Image locality: number of nodes that have the image, for each of the pod's images.
  std::vector<std::int64_t> image_nodes;
  std::span<const node_info* const> feasible = {}; ///< the nodes that fit; for pre-scores and scores
  /// Made by pre-filters, and again by pre-scores; by the first filter that asks where there was none.
  mutable std::shared_ptr<const neighbour_view> neighbours = {};
  mutable std::shared_ptr<const spread_view> spread = {};
  mutable std::shared_ptr<const claims_view> claims = {};
  mutable std::shared_ptr<const devices_view> devices = {};
};

/// Something that happened and may make a rejected pod fit.
struct cluster_event {
  enum class kind : std::uint8_t { node_added, node_updated, pod_removed, pod_added, storage_changed, devices_changed };
  kind what = kind::node_added;
  const node_info* before = nullptr;    ///< of an update: the node as it was, without pods
  const node_info* after = nullptr;     ///< the node as it is, with its pods; null where the node is not there
  const api::object* storage = nullptr; ///< the claim, volume or class that changed; null: one that concerns all
  const dra::inventory* devices = nullptr; ///< Tells which extended resources DRA provides.
};

/// Members that a plugin does not have are null.
struct plugin {
  std::string_view name;
  /// Once per pod. `skip`: its filter need not run. A rejection holds for all nodes.
  status (*pre_filter)(cycle&) = nullptr;
  /// Whether the pod fits the node.
  status (*filter)(const cycle&, const node_info&) = nullptr;
  /// Once per pod with the nodes that fit. `skip`: its score need not run.
  status (*pre_score)(cycle&) = nullptr;
  std::int64_t (*score)(const cycle&, const node_info&) = nullptr;
  /// Brings raw scores to 0…`score_max`; null where the score is in that range already.
  void (*normalize)(std::span<std::int64_t>) = nullptr;
  std::int64_t weight = 1;
  /// Whether the event may make a pod fit that this plugin rejected. Asked about pods that were added only if
  /// `needs_pods`, about claims and volumes only if `needs_storage`, about devices only if `needs_devices`.
  bool (*hint)(const pod_info&, const cluster_event&) = nullptr;
  bool needs_pods = false; ///< a pod more on some node may make others fit
  bool needs_storage = false;
  bool needs_devices = false;
};

/// Scales scores so that the highest becomes `score_max`; `reverse`: so that the highest becomes 0.
enum class direction : std::uint8_t { straight, reverse };
inline void normalize_scores(std::span<std::int64_t> scores, direction d) {
  std::int64_t top = 0;
  for (auto s : scores)
    top = s > top ? s : top;
  for (auto& s : scores) {
    if (top != 0) s = s * score_max / top;
    if (d == direction::reverse) s = score_max - s;
  }
}

} // namespace troupe::policies::scheduling
