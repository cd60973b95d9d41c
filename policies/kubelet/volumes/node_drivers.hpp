#pragma once
#include "policies/api/object.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

/// What the API shows of the drivers on a node: its CSINode, and a few words in the Node itself.
namespace troupe::policies::volumes {

/// A driver as it introduces itself to a node.
struct node_driver {
  std::string name, node_id;
  std::int64_t volumes_max = 0;                ///< that fit the node; 0: no limit
  std::map<std::string, std::string> topology; ///< where the node is for the driver; also labels of the Node
};

/// The CSINode with the driver in it; `known` is null where there is none yet.
[[nodiscard]] api::json::object with_driver(const api::object* known, const api::object& node,
                                            const node_driver& driver);
/// The same without it.
[[nodiscard]] api::json::object without_driver(const api::object& known, std::string_view name);

/// A merge patch for the Node; empty if it says all already.
[[nodiscard]] api::json::object node_changes(const api::object& node, const node_driver& driver);

/// How often a node reads the volume limit again, according to the CSIDriver, which may be null.
[[nodiscard]] std::optional<std::chrono::seconds> limit_update_period(const api::object* csi_driver);
/// The error of a volume that a driver with such a period cannot attach because the node is full.
inline constexpr std::string_view attach_limit_error = "the node has reached its volume attachment limit";

/// Fails if the driver cannot register on the node.
[[nodiscard]] error_or<> check_driver_registration(const api::object& node, const node_driver& driver);
/// A merge patch that removes the driver's ID from the Node; empty if it is not there.
[[nodiscard]] api::json::object node_changes_without(const api::object& node, std::string_view name);
/// Whether the CSINode lists the driver with other immutable fields. That entry must be removed first.
[[nodiscard]] bool has_outdated_entry(const api::object& known, const node_driver& driver);
/// Whether the error of a CSI call shows that the driver has stopped working on it.
[[nodiscard]] bool is_final_error(error_code code);

} // namespace troupe::policies::volumes
