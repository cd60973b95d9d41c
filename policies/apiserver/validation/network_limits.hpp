#pragma once
#include "policies/apiserver/validation/report.hpp"

/// Limits on lists whose lengths multiply in the rules of every node. Kubernetes has no such limits.
namespace troupe::policies::validation {

inline constexpr std::size_t network_product_max = 10'000;

/// How many peer and port combinations one entry of a NetworkPolicy's `ingress` or `egress` expands to. `peers` is
/// "from" or "to". Address blocks count only with named ports, because they share one rule for all numbered ports.
[[nodiscard]] std::size_t policy_rule_combinations(const json::value& rule, std::string_view peers);

/// These accept an update of a stored object that is above a limit, unless the update makes it larger.
void check_service_size(report& out, const json::object& body);
void check_network_policy_size(report& out, const json::object& body);

} // namespace troupe::policies::validation
