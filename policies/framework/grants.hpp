#pragma once
#include "policies/api/schema/registry.hpp"
#include "policies/framework/components.hpp"
#include <string>
#include <string_view>
#include <vector>

/// What a host without an API server may read, and as whom it may act. Both follow from its components alone.
namespace troupe::policies::cluster {

enum class cache_view : std::uint8_t {
  complete, ///< Every object, for an elected component. Lists are paged.
  shared,   ///< Every object, for a component that runs on many nodes
  own,      ///< The node's own pods, or the objects that they use
};

struct cache_grant {
  std::string type; ///< As in "deployments.apps"
  cache_view view = cache_view::own;

  /// The directory role under which API servers offer the cache.
  [[nodiscard]] std::string role() const;
  bool operator==(const cache_grant&) const = default;
};

/// Returns one grant for each type that the components follow, with the widest view that one of them needs.
[[nodiscard]] std::vector<cache_grant> cache_grants(component_set components, const schema::registry& types);

/// Whether `user` is the API user of one of the components.
[[nodiscard]] bool may_act_as(component_set components, std::string_view user);

} // namespace troupe::policies::cluster
