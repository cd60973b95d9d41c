#pragma once
#include "policies/api/object.hpp"
#include "policies/cloud_controller/protocol.hpp"

/// What becomes of a Node by what a provider says of its instance.
namespace troupe::policies::cloud {

/// A node registers with the first and takes no pods until it has been initialized.
inline constexpr std::string_view uninitialized_taint = "node.cloudprovider.kubernetes.io/uninitialized",
                                  shutdown_taint = "node.cloudprovider.kubernetes.io/shutdown";

[[nodiscard]] bool has_taint(const api::object& node, std::string_view key) noexcept;
[[nodiscard]] bool is_ready(const api::object& node) noexcept;
/// The first InternalIP; empty if there is none.
[[nodiscard]] std::string_view internal_address(const api::object& node) noexcept;
/// A merge patch that changes nothing yet, and fails on any other version of the object.
[[nodiscard]] json::object patch_of(const api::object& object);

/// It waits to be initialized, or has been. Other nodes are no business of the provider.
[[nodiscard]] bool has_instance(const api::object& node) noexcept;
/// Whether a change of a node is a reason to ask about its instance.
[[nodiscard]] bool instance_concerned(const api::object& before, const api::object& after) noexcept;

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
[[nodiscard]] node_step next_node_step(const api::object& node, const json::object& instance);

} // namespace troupe::policies::cloud
