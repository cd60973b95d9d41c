#pragma once
#include "net/nftables/filter.hpp"

/// The filters of nftables; those that iptables-nft writes are among them.
namespace troupe::net::nftables {

struct filter_table {
  std::string family, name; ///< "ip", "ip6" or "inet"
  filter_chains chains;
};

/// The tables for IP in a listing of all rules, with handles, but those of this program's instances; `comment` marks
/// our rules.
[[nodiscard]] std::vector<filter_table> parse_filter_tables(std::string_view listing, std::string_view comment);

/// Commands that bring our rules in line in all chains of a table; empty if they are.
[[nodiscard]] std::string fix_filter_table(const filter_table& table, const passage& p, std::string_view comment);

} // namespace troupe::net::nftables
