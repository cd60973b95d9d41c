#pragma once
#include "actors/framework/directory/role.hpp"
#include "actors/framework/informer/interface.hpp"
#include <caf/actor.hpp>

namespace troupe::actors::informer {
/// Whether the store has gone back to an older version of the object, as after a restore. A subscriber that keeps the
/// highest revision of an object must accept such a change too.
[[nodiscard]] inline bool is_reverted(const change& c) {
  return c.before && c.after && c.after->revision() < c.before->revision();
}
} // namespace troupe::actors::informer

namespace troupe::actors::roles {
/// On a worker, the provider stands for the store history that the host follows, and handles no requests. It is
/// replaced when that history may have been abandoned. Revisions from before then must not be used to resume a watch.
inline const typed_role<caf::actor> followed_history{"followed_history"};
} // namespace troupe::actors::roles
