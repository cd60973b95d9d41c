#pragma once
#include "policies/cloud_controller/load_balancer/address_election.hpp"
#include "policies/framework/node_record.hpp"

/// Which API server may announce the API's virtual IP address.
namespace troupe::policies::load_balancer {

inline constexpr std::chrono::seconds vip_probe_interval{1};
/// An API server is healthy for this long after a successful read. The time outlasts an election in the store, so the
/// other API servers stay candidates when the leader's host fails.
inline constexpr std::chrono::seconds vip_health_timeout{5};

/// Returns the rank of the healthy host `node` among the API server hosts.
[[nodiscard]] candidacy vip_candidacy(const std::vector<cluster::node_record>& members, std::string_view cluster_id,
                                      std::string_view node, const services::any_ip& address);

} // namespace troupe::policies::load_balancer
