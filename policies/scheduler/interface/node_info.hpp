#pragma once
#include "policies/scheduler/interface/pod_info.hpp"
#include <map>

namespace troupe::policies::scheduling {

/// One node with the pods on it and the sums over them, kept up to date pod by pod. A node without an object has pods
/// but is not there (yet, or any more).
class node_info {
public:
  node_info() = default;
  explicit node_info(std::string name, std::size_t slot = 0) : name_(std::move(name)), slot_(slot) {}

  void set_object(const api::object_ptr& node);
  void clear_object();
  void add(const pod_ptr& pod);
  void remove(const pod_info& pod);

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  /// A small number that no other node of the cluster has.
  [[nodiscard]] std::size_t slot() const noexcept { return slot_; }
  [[nodiscard]] const api::object_ptr& object() const noexcept { return object_; }
  [[nodiscard]] const std::string& zone() const noexcept { return zone_; } ///< region and zone labels together
  [[nodiscard]] bool unschedulable() const noexcept { return unschedulable_; }
  [[nodiscard]] const std::vector<taint>& taints() const noexcept { return taints_; }
  [[nodiscard]] const resource_amounts& allocatable() const noexcept { return allocatable_; }
  [[nodiscard]] const resource_amounts& requested() const noexcept { return requested_; }
  [[nodiscard]] const resource_amounts& scored_requested() const noexcept { return scored_requested_; }
  [[nodiscard]] const std::map<api::object_key, pod_ptr>& pods() const noexcept { return pods_; }
  [[nodiscard]] const std::map<std::string, std::int64_t, std::less<>>& images() const noexcept { return images_; }
  [[nodiscard]] bool port_taken(const host_port& p) const noexcept;

  /// Whether the node itself, without its pods, looks the same to all plugins.
  [[nodiscard]] bool offers_the_same(const node_info& o) const;

private:
  std::string name_, zone_;
  std::size_t slot_ = 0;
  api::object_ptr object_;
  bool unschedulable_ = false;
  std::vector<taint> taints_;
  resource_amounts allocatable_, requested_, scored_requested_;
  std::map<api::object_key, pod_ptr> pods_;
  std::vector<host_port> ports_;                            ///< with one entry per pod and port
  std::map<std::string, std::int64_t, std::less<>> images_; ///< sizes in bytes
};

namespace node_affinity {
/// Whether the node satisfies the pod's nodeSelector and required node affinity.
[[nodiscard]] bool matches(const pod_info& pod, std::string_view node_name, api::string_map node_labels);
[[nodiscard]] inline bool matches(const pod_info& pod, const node_info& node) {
  return matches(pod, node.name(), node.object()->labels());
}
} // namespace node_affinity

/// Calls `act(pod, by)` for the pods by which a node, when it is tried with others, differs from what it has: `by` is 1
/// for one more and -1 for one less.
template <class Act> void for_each_difference(const node_info& has, const node_info& tried, Act act) {
  auto missing_in = [&](const node_info& there, const node_info& here, std::int32_t by) {
    for (auto& [key, pod] : there.pods())
      if (auto same = here.pods().find(key); same == here.pods().end() || same->second != pod) act(*pod, by);
  };
  missing_in(has, tried, -1);
  missing_in(tried, has, 1);
}

} // namespace troupe::policies::scheduling
