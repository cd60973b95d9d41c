#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

/// A reference to another kind of backend: a group that is a domain, a kind and a name.
inline void check_reference(report& out, const field_path& at, const json::object& reference) {
  if (auto group = api::string_at(reference, {"apiGroup"}); !absent(reference, "apiGroup") && !group.empty())
    out.invalid(at / "apiGroup", group, is_dns_subdomain(group));
  for (auto member : {"kind", "name"}) {
    auto value = api::string_at(reference, {member});
    if (value.empty())
      out.required(at / member);
    else
      out.invalid(at / member, value, is_path_segment(value));
  }
}

} // namespace troupe::policies::kinds
