#pragma once
#include "policies/apiserver/managed_fields/field_set.hpp"
#include "policies/apiserver/managed_fields/shape.hpp"

namespace troupe::policies::managed_fields {

/// What an applied configuration makes of a document. Nothing is removed; lists with keys have their items in the order
/// of the configuration, with those that only the document has where they were.
[[nodiscard]] json::value merged(const json::value& live, const json::value& config, const shape& type);

/// The document without these fields and list items. What is left of a list or map may be null.
[[nodiscard]] json::value removed(const json::value& from, const field_set& gone, const shape& type);

/// Where `removed` has left null of what the configuration names as `{}` or `[]`, that is put back: `selfSigned: {}`
/// says something else than no such field.
void restore_empty(json::value& document, const json::value& config, const shape& type);

} // namespace troupe::policies::managed_fields
