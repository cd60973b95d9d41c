#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/directory/role.hpp"
#include "policies/api/schema/registry.hpp"
#include <caf/error.hpp>
#include <caf/fwd.hpp>

namespace troupe::actors::types {

/// All resource types of the cluster at one time.
struct type_set {
  policies::schema::registry_ptr types;
};

/// The encoding has the CRDs and APIServices, from which the receiver builds its own registry. Only the API server can
/// interpret a CRD, so these are defined in actors/apiserver/types/type_set.cpp.
caf::error inspect(caf::serializer& sink, type_set& set);
caf::error inspect(caf::deserializer& source, type_set& set);

} // namespace troupe::actors::types

namespace troupe::actors::roles {
/// Publishes `(changed_atom, types::type_set)`.
inline const typed_role<publisher_actor> resource_types{"types"};
} // namespace troupe::actors::roles
