#pragma once
#include "policies/apiserver/managed_fields/field_set.hpp"
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

/// The form of field sets in `fieldsV1`: `{"f:spec":{".":{},"f:replicas":{}}}`, as compact JSON text.
namespace troupe::policies::managed_fields {

[[nodiscard]] std::string to_text(const field_set& all);
/// Empty for a text that holds no field set. Elements of kinds that are not known are left out.
[[nodiscard]] std::optional<field_set> from_text(std::string_view text);

/// How many paths of `wanted` the set in `text` has. Much cheaper than reading the whole set.
[[nodiscard]] std::size_t count_common(std::string_view text, const field_set& wanted);

} // namespace troupe::policies::managed_fields
