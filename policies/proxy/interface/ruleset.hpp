#pragma once
#include "policies/text/address.hpp"
#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

/// What the packet filter of one node holds for network policies. It has numbers only: no text of users gets there.
///
///   a new connection → the node's pod at that end → the chains of its policies → sets of peers
///
/// Pods of the whole cluster are elements of sets and nothing else, so that one of them changes no rule.
namespace troupe::policies::network_policy {

using services::ip_address;

enum direction : std::uint8_t { inbound, outbound };
inline constexpr std::array directions{inbound, outbound};

enum class protocol : std::uint8_t { tcp, udp, sctp };
/// Of "TCP", "UDP" or "SCTP".
[[nodiscard]] inline protocol protocol_of(std::string_view name) noexcept {
  return name == "UDP" ? protocol::udp : name == "SCTP" ? protocol::sctp : protocol::tcp;
}

/// Includes both ends. The intervals of one list are sorted and do not touch each other.
template <class T> struct interval {
  T first{}, last{};
  auto operator<=>(const interval&) const = default;
};
using range = interval<std::uint32_t>; ///< Of ports
using address_range = interval<ip_address>;

/// Numbers of sets and chains begin at 1 and are not used again.
using set_id = std::uint32_t;
using chain_id = std::uint32_t;

struct element {
  ip_address address;
  std::uint16_t port = 0; ///< 0 in a set of addresses
  auto operator<=>(const element&) const = default;
};

/// Accepts a connection that meets all conditions. What is empty or 0 is no condition.
struct rule {
  set_id peers = 0;                     ///< has the address of the other end
  std::vector<address_range> addresses; ///< of the other end
  std::optional<protocol> transport;
  std::vector<range> ports; ///< of the destination
  set_id named_ports = 0;   ///< has address and port of the destination
  bool operator==(const rule&) const = default;
};

/// One direction of one policy.
struct chain {
  direction way = inbound;
  std::vector<rule> rules;
  bool operator==(const chain&) const = default;
};

/// The chains of a pod in each direction. With one or more it is isolated: what none of them accepts is dropped.
using pod_chains = std::array<std::vector<chain_id>, 2>;

enum class set_kind : std::uint8_t { addresses, addresses_and_ports };

/// All but the elements of sets. Its size depends on the node's own pods and their policies.
struct layout {
  std::map<set_id, set_kind> sets;
  std::map<chain_id, chain> chains;
  std::map<ip_address, pod_chains> pods; ///< all of the node
  /// Whether some policy of the cluster has the direction. Then it is closed for the node's addresses that are not in
  /// `pods`: a pod runs before its address is known.
  std::array<bool, 2> closed{};

  /// The node needs no table.
  [[nodiscard]] bool idle() const noexcept { return !closed[inbound] && !closed[outbound]; }
  bool operator==(const layout&) const = default;
};

/// One transaction.
struct change {
  std::shared_ptr<const layout> before; ///< null: the table is made anew, whatever it holds
  std::shared_ptr<const layout> after;  ///< the same pointer if only elements change
  std::map<set_id, std::vector<element>> added, removed;

  [[nodiscard]] bool empty() const noexcept { return before == after && added.empty() && removed.empty(); }
};

} // namespace troupe::policies::network_policy
