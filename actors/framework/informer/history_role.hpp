#pragma once
#include "actors/framework/directory/role.hpp"
#include <caf/actor.hpp>

namespace troupe::actors::roles {
/// On a worker, the provider stands for the store history that the host follows, and handles no requests. It is
/// replaced when that history may have been abandoned. Revisions from before then must not be used to resume a watch.
inline const typed_role<caf::actor> followed_history{"followed_history"};
} // namespace troupe::actors::roles
