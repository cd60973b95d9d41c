#pragma once
#include "policies/proxy/hosts/companion_policy.hpp"

namespace troupe::policies::traffic {

inline constexpr companion_kind dns_companion{"troupe.dev/dns-access", "troupe-dns-", "cluster DNS"};

struct dns_access_view {
  const api::object_table &policies, &namespaces, &slices;
  std::string_view dns_address; ///< If empty, no policy needs a companion.
};

/// Plans the companion of a policy that allows DNS by selecting the kube-dns pods or port 53. The built-in DNS runs on
/// hosts and on another port, so a CNI plugin that enforces such a policy would block it.
[[nodiscard]] controllers::plan plan_dns_access(const dns_access_view& view, const api::object_key& key);

} // namespace troupe::policies::traffic
