#pragma once
#include "policies/api/json.hpp"
#include "policies/api/schema/decode.hpp"
#include "policies/api/status.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::pipeline {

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
                                                     schema::field_validation validation);

} // namespace troupe::policies::pipeline
