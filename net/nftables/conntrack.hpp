#pragma once
#include "net/nftables/ruleset.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <set>

namespace troupe::net::nftables {

/// A UDP flow's destination as the client sees it, and the endpoint that it was sent to. An unspecified address
/// matches every address of its family.
struct udp_flow {
  ip_address address;
  std::uint16_t port = 0;
  endpoint to;
  auto operator<=>(const udp_flow&) const = default;
};

/// The flows that a change cuts off: those to endpoints that a frontend loses.
[[nodiscard]] std::set<udp_flow> cut_flows(const change& c);

/// The endpoints of UDP frontends, by address and port. An unspecified address stands for those of the node.
using udp_targets = std::map<std::pair<ip_address, std::uint16_t>, std::set<endpoint>>;

/// The frontends that get their first endpoints. Flows that began earlier bypass the new rules: the kernel translates
/// only the first packet of a flow.
[[nodiscard]] udp_targets first_targets(const change& c);

/// Deletes the conntrack entries of `flows`, and of flows to `targets` that lead to none of their endpoints. UDP has no
/// close, so a client with a fixed source port would keep its stale entry forever. Blocks for one scan of the conntrack
/// table. Returns the number of deleted entries.
[[nodiscard]] error_or<std::size_t> forget(const std::set<udp_flow>& flows, const udp_targets& targets = {});

/// Lets the conntrack entries of `flows` expire after `idle`, unless a packet renews them. Unlike `forget`, this loses
/// no response that is in flight. Blocks for one scan. Returns the number of entries found.
[[nodiscard]] error_or<std::size_t> expire(const std::set<udp_flow>& flows, std::chrono::seconds idle);

} // namespace troupe::net::nftables
