#pragma once
#include "policies/api/object.hpp"
#include <cstdint>
#include <map>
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

} // namespace troupe::policies::volumes
