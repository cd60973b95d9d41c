#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

/// A reference to another kind of backend: a group that is a domain, a kind and a name.
inline void check_reference(report& out, const field_path& at, const json::object& reference) {
  check_name_unless_empty(out, at, reference, "apiGroup", is_dns_subdomain);
  for (auto member : {"kind", "name"})
    check_required_name(out, at / member, api::string_at(reference, {member}), is_path_segment);
}

} // namespace troupe::policies::kinds
