#pragma once
#include "net/nftables/transaction.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <map>

struct nftnl_rule;

/// Reads nftables over netlink, in the network namespace of the calling thread. A table or set that does not exist is
/// empty. All functions block.
namespace troupe::net::nftables {

/// Returns the tables of the families ip, ip6 and inet.
[[nodiscard]] error_or<std::vector<table_id>> list_tables();

struct table_status {
  std::uint64_t handle = 0; ///< Differs each time that the table is created. 0 if there is none.
  bool is_dormant = false;  ///< Its chains see no packets.
};
[[nodiscard]] error_or<table_status> status_of(const table_id& table);

struct listed_chain {
  std::string name;
  std::optional<attachment> base{};
  bool drops = false; ///< The policy of a base chain
};
[[nodiscard]] error_or<std::vector<listed_chain>> list_chains(const table_id& table);

/// Calls `each` for the rules of a chain, or of the table if `chain` is empty, until it returns false. If the ruleset
/// changes meanwhile, this calls `restart` and begins again.
[[nodiscard]] error_or<> for_rules(const table_id& table, const std::string& chain,
                                   const std::function<void()>& restart, const std::function<bool(nftnl_rule*)>& each);
/// Returns the number of rules in each chain that has any.
[[nodiscard]] error_or<std::map<std::string, std::size_t>> count_rules_by_chain(const table_id& table);
[[nodiscard]] error_or<std::size_t> count_rules(const table_id& table);
/// Adds up the counters of all rules.
[[nodiscard]] error_or<std::uint64_t> count_packets(const table_id& table);

/// An element as the kernel stores it.
struct stored_element {
  std::string key, data;
  std::string last_key{}; ///< The end of a range of concatenations
  std::optional<verdict> result{};
  bool ends_interval = false;
  std::chrono::milliseconds timeout{}, expires{};
};
struct stored_set {
  std::vector<stored_element> elements;
  std::size_t key_size = 0;
  bool has_intervals = false;
  bool is_truncated = false;
};
/// Stops after `elements_max` elements.
[[nodiscard]] error_or<stored_set> read_set(const table_id& table, const std::string& name, std::size_t elements_max);
/// Returns the elements of a set or map that was declared as `set`, which must not have intervals.
[[nodiscard]] error_or<std::vector<element>> list_elements(const table_id& table, const add_set& set);

/// Returns nothing for codes that only continue, or that queue the packet.
[[nodiscard]] std::optional<verdict> verdict_from(std::uint32_t code, const char* chain);

} // namespace troupe::net::nftables
