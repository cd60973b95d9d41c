#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/cloud_controller/protocol.hpp"

/// What becomes of a Node by what a provider says of its instance.
namespace troupe::policies::cloud {

/// A node registers with the first and takes no pods until it has been initialized.
inline constexpr std::string_view uninitialized_taint = "node.cloudprovider.kubernetes.io/uninitialized",
                                  shutdown_taint = "node.cloudprovider.kubernetes.io/shutdown";

[[nodiscard]] bool has_taint(corev1::node node, std::string_view key) noexcept;
/// The first InternalIP; empty if there is none.
[[nodiscard]] std::string_view internal_address(corev1::node node) noexcept;
/// A merge patch that changes nothing yet, and fails on any other version of the object.
[[nodiscard]] json::object patch_of(metav1::object_meta metadata);

/// It waits to be initialized, or has been. Other nodes are no business of the provider.
[[nodiscard]] bool has_instance(corev1::node node) noexcept;
/// Whether a change of a node is a reason to ask about its instance.
[[nodiscard]] bool instance_concerned(corev1::node before, corev1::node after) noexcept;

struct node_step {
  enum class kind : std::uint8_t {
    none,
    wait,         ///< the provider does not know the instance yet
    patch_status, ///< addresses
    patch,        ///< providerID, labels and taints
    remove,       ///< its instance is gone
  };
  kind what = kind::none;
  json::object patch{};
};
/// The next write; asked again with the written node until it says `none`. The taint goes last.
[[nodiscard]] node_step next_node_step(corev1::node node, const json::object& instance);

} // namespace troupe::policies::cloud
