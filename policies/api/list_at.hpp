#pragma once
#include "policies/api/json.hpp"

namespace troupe::api {

/// The list there; an empty one where there is none. `root` is an object or a value.
template <class Json> [[nodiscard]] const json::array& list_at(const Json& root, path where) noexcept {
  static const json::array none;
  const auto* found = array_at(root, where);
  return found ? *found : none;
}

} // namespace troupe::api
