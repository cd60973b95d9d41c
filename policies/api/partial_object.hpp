#pragma once
#include "policies/api/object.hpp"

namespace troupe::api {

class object_pool;

/// Returns a small stand-in for an object whose body stays in the store. It has `apiVersion`, `kind`, the `type` of a
/// Secret, and the metadata except for annotations and managed fields. Those from one `pool` share memory.
[[nodiscard]] object_ptr partial_copy(const object& whole, object_pool* pool = nullptr);

/// Returns a copy with another `resourceVersion`. It is partial if the original is.
[[nodiscard]] object_ptr at_revision(const object& original, std::int64_t revision);

/// Returns the `type` of a Secret, which may be partial.
[[nodiscard]] inline std::string_view secret_type(const object& secret) noexcept {
  return string_at(secret.resident_fields(), {"type"});
}

} // namespace troupe::api
