#pragma once
#include "policies/api/schema/descriptor.hpp"
#include "policies/apiserver/managed_fields/track.hpp"
#include "policies/apiserver/pipeline/patched.hpp"
#include <string>
#include <string_view>

namespace troupe::policies::pipeline {

/// The content type of server-side apply.
[[nodiscard]] bool is_server_side_apply(std::string_view content_type) noexcept;

/// An apply as its request has it.
struct apply_request {
  managed_fields::author by;
  std::string_view configuration; ///< YAML or JSON
  std::string_view field_validation;
  bool force = false;
  managed_fields::conversion_cache* conversions = nullptr;
};

/// The stored version of the object after the apply; `live` is null for a new one. The owners of its fields are
/// settled.
[[nodiscard]] api::result<patched> apply_configuration(const apply_request& request, const schema::descriptor& type,
                                                       const api::json::object* live);

/// The same by way of the scale of a stored object, which is there.
[[nodiscard]] api::result<patched> apply_scale(const apply_request& request, const schema::descriptor& type,
                                               const api::object& live);

} // namespace troupe::policies::pipeline
