#pragma once
#include "policies/api/schema/registry.hpp"
#include "policies/apiserver/registry/kind.hpp"

/// Rules of kinds by name, for tests of single kinds.
namespace troupe::policies {

namespace validation {

inline api::field_errors validate_create(const api::group_version_kind& type, const api::json::object& body) {
  auto* served = schema::registry::builtin().find(type);
  const bool inside = served ? served->namespaced : !api::string_at(body, {"metadata", "namespace"}).empty();
  return validate_create(kinds::of(type).valid, inside ? scope::namespaced : scope::cluster, body);
}
inline api::field_errors validate_update(const api::group_version_kind& type, const api::json::object& body,
                                         const api::json::object& old) {
  return validate_update(kinds::of(type).valid, body, old);
}
inline api::field_errors validate_status_update(const api::group_version_kind& type, const api::json::object& body,
                                                const api::json::object& old) {
  return validate_status_update(kinds::of(type).valid, body, old);
}

} // namespace validation

namespace defaulting {

inline void set_defaults(const api::group_version_kind& type, api::json::object& body) {
  if (auto fill = kinds::of(type).defaults) fill(body);
}

} // namespace defaulting

namespace strategy {

inline void prepare_for_create(const api::group_version_kind& type, api::json::object& body, const context& ctx) {
  prepare_for_create(*schema::registry::builtin().find(type), kinds::of(type).prepare, body, ctx);
}
inline void prepare_for_update(const api::group_version_kind& type, std::string_view subresource,
                               api::json::object& body, const api::json::object& old, const context& ctx) {
  prepare_for_update(*schema::registry::builtin().find(type), kinds::of(type).prepare, subresource, body, old, ctx);
}

} // namespace strategy

namespace warnings {

inline texts on_create(const api::group_version_kind& type, const api::json::object& body) {
  return on_create(kinds::of(type).warn, body);
}
inline texts on_update(const api::group_version_kind& type, std::string_view subresource, const api::json::object& body,
                       const api::json::object& old) {
  if (subresource == "status") return about_status(type, body);
  return subresource.empty() ? on_update(kinds::of(type).warn, body, old) : texts();
}

} // namespace warnings

} // namespace troupe::policies
