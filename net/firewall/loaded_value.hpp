#pragma once
#include "net/firewall/rule_builder.hpp"
#include "net/nftables/listing.hpp"

/// Turns the kernel's comparisons and set lookups back into conditions.
namespace troupe::net::firewall {

/// What a register holds.
struct loaded_value {
  enum class conversion : std::uint8_t { none, interface_index, ether_type, packet_type };

  field id;
  nftables::data_type stored_as = info_of(id).type;
  conversion converts = conversion::none;
  uint128 mask = nftables::all_bits;
  bool is_sortable = false;
  std::optional<field> next{}; ///< nft and iptables compare adjacent fields, such as both ports, in one step.

  [[nodiscard]] std::size_t size() const { return info_of(stored_as).size; }
  /// The number of 32-bit registers that it fills
  [[nodiscard]] std::size_t words() const { return (size() + 3) / 4; }
  [[nodiscard]] uint128 number(std::string_view bytes) const { return from_bytes(stored_as, bytes, is_sortable); }
  void keep_leading(std::size_t bytes);
  void require(rule_builder& to, std::vector<nftables::interval> ranges, bool negated) const;
};

/// One way in which a lookup can succeed.
struct lookup_branch {
  std::vector<std::vector<nftables::interval>> ranges; ///< For each part of the key. Empty if the key is unknown.
  std::optional<verdict> result;                       ///< From a verdict map
};

/// `key` has the parts of the lookup's key, or nothing if they are unknown. A plain set has at most one branch, a
/// verdict map has one for each verdict, and a concatenation has one for each element.
[[nodiscard]] std::vector<lookup_branch> branches_of(const nftables::stored_set& set,
                                                     const std::vector<loaded_value>& key);

} // namespace troupe::net::firewall
