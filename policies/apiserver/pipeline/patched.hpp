#pragma once
#include "policies/api/json.hpp"
#include "policies/api/object.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/schema/descriptor.hpp"
#include "policies/api/schema/type.hpp"
#include "policies/api/status.hpp"
#include "policies/apiserver/managed_fields/track.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::pipeline {

struct patched {
  api::json::object body;
  std::vector<std::string> warnings; ///< unknown fields, where `fieldValidation` is Warn
};

/// 415 for a content type that no patch has; the client learns this also where there is no such object.
[[nodiscard]] api::result<void> check_patch_type(std::string_view content_type);

/// `before` after a patch of that content type: JSON patch, merge patch or strategic merge patch; in the form of a
/// decoded body. 415 for another content type, 400 or 422 in Kubernetes' words for a patch that does not apply.
[[nodiscard]] api::result<patched> apply_patch(std::string_view content_type, std::string_view patch,
                                               const api::object& before, const schema::type_info& type,
                                               const api::group_version_kind& kind, std::string_view field_validation,
                                               const schema::decode_limits& limits = {});

inline constexpr std::string_view json_patch_type = "application/json-patch+json";
inline constexpr std::string_view merge_patch_type = "application/merge-patch+json";
inline constexpr std::string_view strategic_patch_type = "application/strategic-merge-patch+json";

/// The body of a patch: a list of operations, or an object.
struct patch_document {
  api::json::value value;
  std::vector<std::string> strict_errors; ///< members that are there twice, and those that no operation has
};

/// Reads the body of a patch of that media type. 400 in the words that kube-apiserver has for it, which also depend on
/// whether it looks at the fields.
[[nodiscard]] api::result<patch_document> read_patch(std::string_view media_type, std::string_view text,
                                                     schema::field_validation validation,
                                                     const schema::decode_limits& limits = {});

/// The content type of server-side apply.
[[nodiscard]] bool is_server_side_apply(std::string_view content_type) noexcept;

/// An apply as its request has it.
struct apply_request {
  managed_fields::author by;
  std::string_view configuration; ///< YAML or JSON
  std::string_view field_validation;
  bool force = false;
  managed_fields::conversion_cache* conversions = nullptr;
  schema::decode_limits limits{};
};

/// The stored version of the object after the apply; `live` is null for a new one. The owners of its fields are
/// settled.
[[nodiscard]] api::result<patched> apply_configuration(const apply_request& request, const schema::descriptor& type,
                                                       const api::json::object* live);

/// The same by way of the scale of a stored object, which is there.
[[nodiscard]] api::result<patched> apply_scale(const apply_request& request, const schema::descriptor& type,
                                               const api::object& live);

} // namespace troupe::policies::pipeline
