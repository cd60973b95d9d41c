#pragma once
#include "policies/api/schema/decode.hpp"
#include "policies/apiserver/custom_resources/structural.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::custom_resources {

/// Takes out what the schema does not have, and nulls where there may be none, and reads all metadata as built-in
/// types do. `strict_errors` name the fields that were unknown. Fails where metadata has the wrong shape.
[[nodiscard]] error_or<schema::conformed> prune(json::object body, const structural& root);
/// Whether a value that is no whole object would lose a field.
[[nodiscard]] bool has_unknown_fields(json::value value, const structural& of);

inline constexpr std::size_t defaults_bytes_max = 3 << 20;

/// Fills in the defaults of what is missing, or null where it may not be. The defaults of list items multiply, so
/// it stops and returns false when they have added more than `defaults_bytes_max`.
[[nodiscard]] bool set_defaults(json::object& body, const structural& root);

/// Whether an object from the store is as `prune` and `set_defaults` would leave it. It is, unless the schema has
/// changed since it was written.
[[nodiscard]] bool is_settled(const json::object& body, const structural& root);

/// `80.0`, as Python writes a number that was computed.
[[nodiscard]] bool is_whole_double(const json::value& value) noexcept;
/// Makes integers of those: clients in Go cannot read them into a field of an integer type.
void make_integers(json::object& body);

} // namespace troupe::policies::custom_resources
