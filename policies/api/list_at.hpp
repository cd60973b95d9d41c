#pragma once
#include "policies/api/json.hpp"
#include <algorithm>

namespace troupe::api {

/// Whether the list there has that string.
template <class Json> [[nodiscard]] bool has_text(const Json& root, path where, std::string_view text) noexcept {
  return std::ranges::any_of(list_at(root, where),
                             [text](const json::value& each) { return each.is_string() && each.get_string() == text; });
}

[[nodiscard]] inline bool has_finalizer(const json::object& metadata, std::string_view name) noexcept {
  return has_text(metadata, {"finalizers"}, name);
}

} // namespace troupe::api
