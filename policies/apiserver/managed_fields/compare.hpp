#pragma once
#include "policies/apiserver/managed_fields/field_set.hpp"
#include "policies/apiserver/managed_fields/shape.hpp"

namespace troupe::policies::managed_fields {

/// Which fields of one document are not as in another one.
struct differences {
  field_set changed; ///< new, or with another value
  field_set removed;
  [[nodiscard]] bool empty() const noexcept { return changed.empty() && removed.empty(); }
};

[[nodiscard]] differences compare(const json::value& before, const json::value& after, const shape& type);
[[nodiscard]] differences compare(const json::object& before, const json::object& after, const shape& type);

/// The fields that a document names: what an applier owns of it.
[[nodiscard]] field_set fields_of(const json::value& document, const shape& type);

/// The paths together with those of all declared fields that are on the way to them.
[[nodiscard]] field_set with_records(const field_set& all, const shape& type);

} // namespace troupe::policies::managed_fields
