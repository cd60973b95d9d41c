#pragma once
#include "policies/api/object.hpp"

namespace troupe::policies::schema {
class registry;
} // namespace troupe::policies::schema

/// Decides which objects caches hold only in part (policies/api/partial_object.hpp). A component that reads more than
/// the metadata of such an object from an informer needs an exception here, or must load the body.
namespace troupe::policies::residency {

[[nodiscard]] bool allows_partial(const api::group_resource& type, const schema::registry& types);

/// `crowded` is whether the complete objects of the type have used up their share of the memory.
[[nodiscard]] bool is_large(std::size_t text_bytes, bool crowded);

/// Whether a controller reads the body of this complete object, although its type allows partial ones.
[[nodiscard]] bool is_pinned(const api::group_resource& type, const api::object& whole);

} // namespace troupe::policies::residency
