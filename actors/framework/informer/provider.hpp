#pragma once
#include "actors/framework/informer/dated.hpp"
#include <caf/actor_cast.hpp>

namespace troupe::actors::informer {

/// Returns the typed handle of the provider that `dependencies::follow` reports.
[[nodiscard]] inline dated_informer_actor from_provider(const caf::strong_actor_ptr& provider) {
  return caf::actor_cast<dated_informer_actor>(provider);
}

} // namespace troupe::actors::informer
