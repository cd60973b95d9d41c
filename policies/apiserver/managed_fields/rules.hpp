#pragma once
#include "policies/api/schema/descriptor.hpp"
#include "policies/apiserver/managed_fields/field_set.hpp"
#include <string_view>

namespace troupe::policies::managed_fields {

/// Takes out what writes of the type, or of its subresource, do not set: the status of the main resource, the spec by
/// way of the status, and so on.
void keep_settable(field_set& all, const schema::descriptor& type, std::string_view subresource);

/// Takes out what nobody owns: kind, version, and what names and counts the object.
void drop_ownerless(field_set& all);

} // namespace troupe::policies::managed_fields
