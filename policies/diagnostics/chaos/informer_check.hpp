#pragma once
#include "policies/api/object_table.hpp"
#include "policies/diagnostics/chaos/history.hpp"

namespace troupe::policies::chaos {

/// The contents of one informer.
struct informer_contents {
  enum class selection : std::uint8_t {
    all,
    own_pods,   ///< The pods that are bound to `node`
    referenced, ///< The objects that those pods use. Their set is not checked, only their revisions.
  };
  std::string node;
  api::group_resource type;
  selection selects = selection::all;
  revision at = 0; ///< The store's revision that the informer claims to show, or 0 if it claims none.
  api::object_table objects;
};

/// Describes the first difference between the informer and the store at revision `at`. Empty if there is none.
[[nodiscard]] std::string compare_with_store(const informer_contents& informer, const store_history& history,
                                             revision at);

} // namespace troupe::policies::chaos
