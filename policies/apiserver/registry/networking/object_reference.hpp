#pragma once
#include "policies/apiserver/registry/common/prelude.hpp"

namespace troupe::policies::kinds {

/// A reference to another kind of backend: a group that is a domain, a kind and a name.
inline void check_reference(report& out, const auto& reference) {
  check_name_unless_empty(out, reference.api_group(), is_dns_subdomain);
  check_required_name(out, reference.kind(), is_path_segment);
  check_required_name(out, reference.name(), is_path_segment);
}

} // namespace troupe::policies::kinds
