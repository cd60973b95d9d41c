#pragma once
#include "net/firewall/filter.hpp"

namespace troupe::net::firewall {

/// Collects a rule while a reader parses it, so that equal rules from nftables and iptables get equal conditions.
class rule_builder {
public:
  explicit rule_builder(std::uint64_t place) : rule_{place} {}

  void require(match condition);
  /// A condition that has the same result for all ordinary packets.
  void require(bool holds) { can_match_ = can_match_ && holds; }
  void require_unknown() { rule_.is_opaque = true; }
  /// `states` has the bits of iptables' conntrack match.
  void require_states(std::uint32_t states, bool negated);
  /// `types` has one bit for each route type, as in iptables' addrtype match.
  void require_address_types(field address_type, std::uint32_t types, bool negated);
  void require_icmp_type(std::uint8_t type, bool negated);

  void set_comment(std::string_view comment) { rule_.comment = comment; }
  void set_result(const verdict& result);
  /// Handles a target of iptables that is not a chain.
  void set_target(std::string_view name);

  /// Returns the family that an earlier condition has selected.
  [[nodiscard]] std::optional<ip_family> family() const;
  /// Appends the rule, unless it has no verdict or cannot match.
  void add_to(std::vector<rule>& rules) const;

private:
  rule rule_;
  bool can_match_ = true, has_result_ = false;
};

} // namespace troupe::net::firewall
