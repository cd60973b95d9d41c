#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"

// Shared by ConfigMap and Secret.
namespace troupe::policies::kinds {

inline constexpr std::size_t bytes_max = std::size_t{1024} * 1024;

inline constexpr std::string_view frozen = "field is immutable when `immutable` is set";

inline void check_frozen(report& out, const json::object& body, const json::object& old,
                         std::initializer_list<std::string_view> members) {
  if (!api::bool_at(old, {"immutable"})) return;
  if (!api::bool_at(body, {"immutable"})) out.forbidden(field_path("immutable"), frozen);
  for (auto name : members)
    if (!same(body, old, name)) out.forbidden(field_path(name), frozen);
}

inline bool has(const object_field& data, std::string_view key) { return data.document().contains(key); }

} // namespace troupe::policies::kinds
