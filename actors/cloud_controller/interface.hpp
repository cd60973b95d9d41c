#pragma once
#include "actors/framework/directory/role.hpp"
#include <caf/actor.hpp>
#include <caf/typed_actor.hpp>
#include <string>

namespace troupe::actors::cloud {

using refresh_atom = caf::atom_constant<caf::atom("refresh")>;

/// Knows about load balancers, instances and routes. Its messages hold nothing but text, so that they can be carried to
/// another process as they are; docs/reference/nodes.md#cloud-providers has the operations.
using provider_actor = caf::typed_actor<
    /// The name of an operation and its request as JSON; the answer as JSON, also when it has failed.
    caf::replies_to<call_atom, std::string, std::string>::with<std::string>,
    /// The actor may from now on be sent `(refresh_atom, namespace, name)` when a Service would get another answer.
    caf::reacts_to<watch_atom, caf::actor>>;

} // namespace troupe::actors::cloud

namespace troupe::actors::roles {
inline const typed_role<cloud::provider_actor> cloud_provider{"cloud_provider"};
} // namespace troupe::actors::roles
