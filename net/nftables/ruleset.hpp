#pragma once
#include "net/nftables/transaction.hpp"
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::nftables {

// Balancing of services in the kernel. One table an instance with a fixed set of chains; all state is elements of
// named maps, so that a change costs what changes and not what is there.
//
//   packet → `services`: the maps in_*, svc_*, inp_*, np_* (address and port, or node port) → a chain for the
//   number of endpoints, as tcp3 → a number from 0 to 2 → the maps ep_*, npep_* → the endpoint
//
// A sticky frontend looks into the map aff_* first: client, address and port lead to the endpoint that the client had
// last. After the translation the chain `learn` writes there what the new connection got; entries end by themselves.
//
// Before all that, packets to a frontend in the set guarded_* are dropped unless allowed_* has their sender.
//
// Each family has its own table. IPv6 remembers clients in another way (affinity.hpp).

struct table_config {
  std::string table;                      ///< `table_name(instance)`
  std::string service_cidr;               ///< what is sent there and matches no rule is refused
  std::string cluster_cidr;               ///< clients with these addresses are inside the cluster
  std::vector<std::uint16_t> own_ports{}; ///< TCP ports that no rule captures on any address of this node

  [[nodiscard]] ip_family family() const noexcept { return text::family_of(service_cidr); }
  [[nodiscard]] table_id id() const { return {table_family_of(family()), table}; }
};

/// "troupe_" and the instance with '_' for '-'.
[[nodiscard]] std::string table_name(std::string_view instance);

struct endpoint {
  ip_address address;
  std::uint16_t port = 0;
  auto operator<=>(const endpoint&) const = default;
};

struct frontend {
  bool udp = false;
  bool inside = false; ///< only for clients in the cluster and the node itself; goes before the others
  ip_address address;  ///< If it is unspecified, every address of the node in that family
  std::uint16_t port = 0;
  [[nodiscard]] bool is_node_port() const noexcept { return address.unspecified(); }
  auto operator<=>(const frontend&) const = default;
};

struct balance {
  std::vector<endpoint> endpoints;  ///< sorted; at most 32768
  std::uint32_t sticky_seconds = 0; ///< a client keeps its endpoint until it was silent for so long; 0: not at all
  bool masquerade = false;
  bool drop_when_empty = false; ///< else refuse
  /// First and last addresses of the clients that are let in, apart from each other; nothing: all are. Not of node
  /// ports, and not of frontends for clients inside, whom that of the same address guards.
  std::optional<std::vector<std::pair<ip_address, ip_address>>> sources{};
};

/// A frontend that changes is in both maps.
struct change {
  std::map<frontend, balance> removed, added;
  std::vector<ip_address> hairpins_removed, hairpins_added;
  std::vector<ip_address> outlying_removed{}, outlying_added{}; ///< treated as if they were in `service_cidr`
};

/// The chain that every new connection passes. If it has no rules, another program has flushed the table.
inline constexpr const char* entry_chain = "services";
/// Two frontends of one address share a map of endpoints. The one for clients inside uses the slots from this one on.
inline constexpr std::uint32_t inside_slots = 32768;

/// Appends "_tcp" or "_udp". The key of a map can have the port of only one protocol.
[[nodiscard]] std::string per_protocol(std::string_view name, bool udp);
[[nodiscard]] inline field port_field(bool udp) { return udp ? field::udp_dport : field::tcp_dport; }
[[nodiscard]] inline match is_protocol(bool udp) { return is(field::l4proto, udp ? proto_udp : proto_tcp); }

/// Commands that make the table with its maps and fixed chains, in place of whatever has its name.
[[nodiscard]] transaction fresh_table(const table_config& config);
/// Commands that add the chain that `chain_name` names.
[[nodiscard]] transaction balancing_chain(const std::string& table, const frontend& kind, const balance& to);
/// A name for each way to balance: protocol, "n" for node ports, "i" inside, "s" sticky, "m" masquerade, count.
[[nodiscard]] std::string chain_name(const frontend& kind, const balance& to);

} // namespace troupe::net::nftables
