#pragma once
#include "policies/api/schema/descriptor.hpp"
#include "policies/apiserver/managed_fields/owners.hpp"

namespace troupe::policies::managed_fields {

class conversion_cache;

/// The type under which the same objects are served in that version ("apps/v1"); null if they are not.
[[nodiscard]] const schema::descriptor* in_version(const schema::descriptor& type, std::string_view version);

/// A stored document as the type serves it.
[[nodiscard]] json::object served(const schema::descriptor& type, const json::object& stored);
/// An object of which nothing is known yet.
[[nodiscard]] json::object nothing(const schema::descriptor& type);

/// For writes of the type or of its subresource.
[[nodiscard]] kind_rules rules_of(const schema::descriptor& type, std::string_view subresource,
                                  conversion_cache* conversions = nullptr);

} // namespace troupe::policies::managed_fields
