#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"
#include <cmath>
#include <set>

namespace troupe::policies::kinds {

inline void check_flow_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status.conditions");
  std::set<std::string_view> seen;
  for_each(api::array_at(body, {"status", "conditions"}), [&](std::size_t i, const json::object& condition) {
    auto where = at[i];
    auto type = api::string_at(condition, {"type"});
    if (type.empty()) out.required(where / "type");
    if (!seen.insert(type).second) out.duplicate(where / "type", type);
  });
}

} // namespace troupe::policies::kinds
