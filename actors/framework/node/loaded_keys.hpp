#pragma once
#include "actors/framework/directory/role.hpp"

namespace troupe::actors::roles {
/// Gets a new provider whenever this host loads a new version of the cluster's keys. An actor that caches tokens
/// watches it. The provider accepts no messages.
inline const typed_role<caf::actor> loaded_keys{"loaded_keys"};
} // namespace troupe::actors::roles
