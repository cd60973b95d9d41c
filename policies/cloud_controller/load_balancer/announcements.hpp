#pragma once
#include "policies/api/object_table.hpp"
#include "policies/cloud_controller/load_balancer/address_election.hpp"

namespace troupe::policies::load_balancer {

/// Connections to a port of an IPv6 address, which are passed on to the cluster IP of an IPv4 Service.
struct relayed_port {
  bool udp = false;
  std::uint16_t port = 0;
  std::uint32_t target = 0;
  std::optional<std::vector<services::address_span>> sources; ///< nothing: all clients
};

/// What one node has to do with one address.
struct announcement {
  candidacy own;
  std::vector<api::object_ptr> services;
  std::vector<relayed_port> relayed;
};

struct speaker_view {
  const api::object_table& services; ///< those that are announced
  const api::object_table& slices;
  const api::object_table& nodes;
  std::string_view cluster_id, node;
};

/// By which others know a node in elections; never 0.
[[nodiscard]] std::uint64_t speaker_id(std::string_view cluster_id, std::string_view node) noexcept;

/// An address may be held by the nodes that are not kept out of load balancers; of these by the ready ones, and for the
/// policy Local by those with endpoints, as far as there are any such.
[[nodiscard]] std::map<services::any_ip, announcement> announcements_of(const speaker_view& view);

} // namespace troupe::policies::load_balancer
