#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/type.hpp"
#include <cstdint>
#include <string_view>

/// Compares documents as Kubernetes compares the Go values that they decode to. The schema says what an absent or null
/// field equals:
///
///   pointer, free-form JSON   nothing else: `namespaceSelector: {}` differs from no selector
///   struct                    the struct with all fields absent
///   list, map                 the empty one; an entry of a map counts even if its value is empty
///   scalar                    its zero value
///
/// `api::semantically_equal` has no schema and ignores every empty object. It is correct only for values that cannot
/// contain a pointer to an empty struct or free-form JSON.
namespace troupe::policies::schema {

struct descriptor;

enum class equality : std::uint8_t {
  semantic, ///< Quantities are compared by value, so `1Ki` equals `1024`.
  stored,   ///< Quantities are compared by their text, which clients read back.
};

/// Returns a type of `io.k8s.api` by a name such as "core.v1.PodSpec". Throws `std::logic_error` for an unknown name.
[[nodiscard]] const type_info& builtin_type(std::string_view name);
/// Returns the type of the documents that a write to `resource` works on.
[[nodiscard]] const type_info& stored_type(const descriptor& resource);

/// Members that `type` does not declare, such as the content of a custom resource, must be exactly equal.
[[nodiscard]] bool equal(const type_info& type, const api::json::object& a, const api::json::object& b,
                         equality mode = equality::semantic);

/// Compares only the field at `where` of two documents of `type`.
[[nodiscard]] bool equal_at(const type_info& type, const api::json::object& a, const api::json::object& b,
                            api::path where, equality mode = equality::semantic);

} // namespace troupe::policies::schema
