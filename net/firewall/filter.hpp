#pragma once
#include "net/nftables/transaction.hpp"
#include <map>

/// The packet filters that other software has set up on the host. An accept in one table cannot undo a drop in another,
/// so pod traffic must pass each of them.
namespace troupe::net::firewall {

using nftables::field;
using nftables::hook;
using nftables::match;
using nftables::verdict;
using nftables::verdict_kind;
using text::ip_family;
using text::uint128;

/// A rule that has a verdict. A reject counts as a drop.
struct rule {
  std::uint64_t place = 0; ///< Its handle, or with iptables-legacy its number in the chain
  std::vector<match> conditions{};
  bool is_opaque = false; ///< It has further conditions, which Troupe cannot evaluate.
  verdict result{};
  std::string comment{};
};

struct chain {
  std::optional<hook> at{}; ///< Set for a base chain
  bool drops = false;       ///< Its policy
  std::vector<rule> rules{};
};

struct filter {
  nftables::table_id table;
  bool is_legacy = false; ///< It belongs to iptables-legacy, which the kernel keeps beside nftables.
  std::map<std::string, chain> chains{};
  /// When the first element of its sets expires. The kernel announces no such change.
  std::chrono::milliseconds expires = std::chrono::hours(24);

  [[nodiscard]] bool covers(ip_family family) const;
  /// Returns a phrase such as "the chain forward of the table inet filter".
  [[nodiscard]] std::string describe(const std::string& chain_name) const;
};

/// Conditions on other fields do not match.
using packet = std::map<field, uint128>;

/// Whether a base chain certainly drops the packet. An opaque rule is assumed to favor the packet.
[[nodiscard]] bool drops(const filter& all, const chain& base, const packet& sample);

} // namespace troupe::net::firewall
