#pragma once
#include "policies/apiserver/fields/flowcontrol_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include <set>

namespace troupe::policies::kinds {

inline void check_flow_status(report& out, const json::object& body, const json::object&) {
  std::set<std::string_view> seen;
  for (const auto& condition : flowcontrolv1::flow_schema_field(body).status().conditions()) {
    check_required(out, condition.type());
    if (!seen.insert(*condition.type()).second) out.duplicate(condition.type());
  }
}

} // namespace troupe::policies::kinds
