#pragma once
#include "actors/framework/base/atoms.hpp"
#include "policies/api/schema/registry.hpp"
#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::actors::types {

/// All resource types of a process at one time; stays in the process.
struct type_set {
  policies::schema::registry_ptr types;
};

/// The groups that other servers answer for; stays in the process.
struct remote_set {
  std::vector<policies::schema::remote_group> groups;
};

/// Tells who has something to do when types come and go. Directory role: "types".
using types_actor = caf::typed_actor<
    /// From the aggregator.
    caf::reacts_to<changed_atom, remote_set>,
    /// Sends the subscriber (changed_atom, type_set) now and at each change.
    caf::reacts_to<watch_atom, caf::actor>>;

inline constexpr const char* types_role = "types";

} // namespace troupe::actors::types

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::types::type_set)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::types::remote_set)
