#pragma once
#include "policies/api/cli/view.hpp"
#include "policies/api/patch/strategic_merge.hpp"

namespace troupe::policies::kubectl {

inline constexpr std::string_view last_applied = "kubectl.kubernetes.io/last-applied-configuration";

struct object_patch {
  json::value body;
  bool strategic = false; ///< else a JSON merge patch, for types whose lists we do not know

  [[nodiscard]] bool empty() const { return view(body).size() == 0; }
  [[nodiscard]] std::string content_type() const {
    return strategic ? "application/strategic-merge-patch+json" : "application/merge-patch+json";
  }
};

/// What makes `current` into `modified`, and removes only what `original` had: others' fields and list items stay.
[[nodiscard]] object_patch three_way_patch(view original, view modified, view current);

/// Returns the path of a field that has changed since `original` was applied and that applying `modified` would change
/// again, or an empty string. List items are matched by name, or else by position.
[[nodiscard]] std::string overwritten_field(view original, view modified, view current);

/// Carries out a patch without a server; `type` is "json", "merge" or "strategic".
[[nodiscard]] json::value patched(const json::value& object, const json::value& patch, std::string_view type);

/// The object with itself in the annotation that the next apply compares with.
[[nodiscard]] json::value with_last_applied(json::value object);

/// The object without members whose value is null, at any depth. Null items of lists stay.
[[nodiscard]] json::value without_null_members(json::value object);

/// The object's managedFields with those of client-side apply given to the server-side `manager`, so that it can remove
/// them; null if there are none.
[[nodiscard]] json::value inherited_fields(view object, std::string_view manager);

} // namespace troupe::policies::kubectl
