#pragma once
#include "policies/api/schema/equality.hpp"

namespace troupe::tools::kubectl {

/// Whether two pod templates are semantically equal.
[[nodiscard]] inline bool same_template(const api::json::value& a, const api::json::value& b) {
  namespace schema = policies::schema;
  if (!a.is_object() || !b.is_object()) return a == b;
  return schema::equal(schema::builtin_type("core.v1.PodTemplateSpec"), a.get_object(), b.get_object());
}

} // namespace troupe::tools::kubectl
