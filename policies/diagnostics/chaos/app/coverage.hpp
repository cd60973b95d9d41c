#pragma once
#include "policies/diagnostics/chaos/app/targets.hpp"
#include "policies/text/error.hpp"
#include <set>

/// Decides what a fault hits while pods come and go.
namespace troupe::policies::chaos::app {

[[nodiscard]] std::string uid_of(const api::json::object& object);
/// Returns the IDs of the pod's running containers, including init containers.
[[nodiscard]] std::set<std::string> running_containers(const api::json::object& pod);
/// Whether a container that ran in `before` has exited, or the pod is missing from `now`.
[[nodiscard]] bool has_lost_container(const api::json::object& before, const object_list& now);

/// The pods that a fault on a selector hits. If it starts with all running pods, it also hits all new ones. Otherwise a
/// new pod only takes the place of a target that was deleted, and the pods that were spared stay so.
class coverage {
public:
  coverage(fault_type type, const object_list& running, const object_list& chosen);

  [[nodiscard]] bool hits_all() const { return spared_.empty(); }
  /// Returns the targets among the pods that match the selector, as far as the fault can be applied to them.
  [[nodiscard]] object_list update(const object_list& matching);

private:
  fault_type type_;
  std::size_t count_;
  std::set<std::string> hit_, spared_;
};

/// Returns the sorted addresses of `pods`, and of the Services that select no other pod of `all_pods`.
[[nodiscard]] std::vector<std::string> addresses_with_services(const object_list& pods, const object_list& all_pods,
                                                               const object_list& services);

inline constexpr std::string_view zone_label = "topology.kubernetes.io/zone";

/// Returns the names of the nodes that a node fault hits. `running` are the pods that its selector matches. Pods whose
/// loss spares the `control_planes` are preferred, so that a test of one node does not also stop the API.
[[nodiscard]] error_or<std::set<std::string>> choose_nodes(const fault& wanted, const object_list& nodes,
                                                           const std::set<std::string>& control_planes,
                                                           const object_list& running, std::uint64_t seed);

} // namespace troupe::policies::chaos::app
