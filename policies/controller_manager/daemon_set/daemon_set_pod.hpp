#pragma once
#include "policies/api/object.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/scheduler/interface/pod_info.hpp"
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::policies::controllers {

namespace json = boost::json;

/// The label that told the pods of one template from those of another before there were revisions.
inline constexpr std::string_view template_generation_label = "pod-template-generation";

/// A pod of the set for any node: with the set's labels, and with the tolerations that keep daemons on nodes in
/// trouble.
[[nodiscard]] json::object daemon_pod(const api::object& set, std::string_view hash);
/// Leaves the scheduler one node to choose from. What else the pod requires of nodes has been judged before.
void pin_to_node(json::object& pod, std::string_view node);

/// The node that a pod is on, or pinned to; empty if neither.
[[nodiscard]] std::string_view target_node_of(corev1::pod pod) noexcept;
/// Whether the pod is of the set's present template.
[[nodiscard]] bool is_updated(const api::object& set, const api::object& pod, std::string_view hash) noexcept;

/// Which nodes are for the set's pods.
class daemon_places {
public:
  explicit daemon_places(const api::object& set);

  struct verdict {
    bool runs = false;  ///< a pod is wanted there
    bool stays = false; ///< one that is there may stay
    bool operator==(const verdict&) const = default;
  };
  [[nodiscard]] verdict on(const api::object& node) const;

private:
  scheduling::pod_ptr pod_;
};

} // namespace troupe::policies::controllers
