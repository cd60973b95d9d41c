#pragma once
#include "actors/framework/types/interface.hpp"
#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>
#include <vector>

namespace troupe::actors::types {

/// The API groups that other servers serve.
struct remote_set {
  std::vector<policies::schema::remote_group> groups;
};

using types_actor = caf::typed_actor<
    /// From the aggregator.
    caf::reacts_to<changed_atom, remote_set>,
    /// Subscribes the actor to `roles::resource_types`.
    caf::reacts_to<watch_atom, caf::actor>>;

} // namespace troupe::actors::types

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::types::remote_set)
