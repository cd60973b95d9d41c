#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include <map>
#include <optional>

namespace troupe::policies::node {

/// Why a component of the node cannot work. An empty reason means that it works.
struct component_failure {
  std::string reason, message;
  bool operator==(const component_failure&) const = default;
};
using component_failures = std::map<std::string, component_failure>; ///< by condition type

/// A strategic merge patch of the Node's status that shows these failures; nothing if it already does. A condition is
/// added at the first failure, and is False after the component has recovered.
[[nodiscard]] std::optional<api::json::object>
component_conditions_patch(const api::object& node, const component_failures& failures, api::time_point now);

} // namespace troupe::policies::node
