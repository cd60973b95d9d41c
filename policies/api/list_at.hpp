#pragma once
#include "policies/api/json.hpp"
#include <algorithm>
#include <string>
#include <vector>

namespace troupe::api {

/// The list there; an empty one where there is none. `root` is an object or a value.
template <class Json> [[nodiscard]] const json::array& list_at(const Json& root, path where) noexcept {
  static const json::array none;
  const auto* found = array_at(root, where);
  return found ? *found : none;
}

/// Returns the strings of the list at `where`, and skips items of other types.
[[nodiscard]] std::vector<std::string> strings_at(const json::value& root, path where);

/// Returns the members in the order of their keys, in which Go writes maps.
[[nodiscard]] std::vector<const json::key_value_pair*> members_by_key(const json::object& object);

/// Whether the list there has that string.
template <class Json> [[nodiscard]] bool has_text(const Json& root, path where, std::string_view text) noexcept {
  return std::ranges::any_of(list_at(root, where),
                             [text](const json::value& each) { return each.is_string() && each.get_string() == text; });
}

[[nodiscard]] inline bool has_finalizer(const json::object& metadata, std::string_view name) noexcept {
  return has_text(metadata, {"finalizers"}, name);
}

} // namespace troupe::api
