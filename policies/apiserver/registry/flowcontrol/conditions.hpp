#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"
#include <set>

namespace troupe::policies::kinds {

inline void check_flow_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path at("status.conditions");
  std::set<std::string_view> seen;
  for (const auto& [where, condition] : objects_in(at, api::array_at(body, {"status", "conditions"}))) {
    auto type = api::string_at(condition, {"type"});
    if (type.empty()) out.required(where / "type");
    if (!seen.insert(type).second) out.duplicate(where / "type", type);
  }
}

} // namespace troupe::policies::kinds
