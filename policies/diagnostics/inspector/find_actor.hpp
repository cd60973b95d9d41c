#pragma once
#include "policies/diagnostics/inspector/sample.hpp"
#include "policies/text/error.hpp"
#include <string_view>

namespace troupe::policies::inspection {

struct actor_address {
  std::string node;
  std::uint64_t id = 0;
  bool operator==(const actor_address&) const = default;
};

/// Finds the only actor with this name. The name that a supervisor has given takes precedence over a role, and a role
/// over a kind. Fails if a node has not responded, because it could have an actor of the same name.
[[nodiscard]] error_or<actor_address> find_actor(const std::vector<node_sample>& nodes, std::string_view name);

} // namespace troupe::policies::inspection
