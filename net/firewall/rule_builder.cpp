#include "net/firewall/rule_builder.hpp"
#include <algorithm>

namespace troupe::net::firewall {

namespace {

using nftables::data_type;

/// Turns the comparison of leading bits into a range.
void widen_prefixes(match& condition) {
  const auto type = condition.left.type();
  const auto free_bits = info_of(type).max() & ~condition.mask;
  if (free_bits == 0) condition.mask = nftables::all_bits;
  const bool has_prefixes = type == data_type::ipv4_addr || type == data_type::ipv6_addr ||
                            type == data_type::inet_service || type == data_type::ifname;
  if (free_bits == 0 || !has_prefixes || !nftables::interval(0, free_bits).is_prefix()) return;
  condition.mask = nftables::all_bits;
  for (auto& range : condition.ranges) {
    // iptables compares a whole name up to its terminating null.
    const bool is_whole_name = type == data_type::ifname && (range.last & (free_bits << 8 | 0xff)) == 0;
    if (!is_whole_name) range.last |= free_bits;
  }
}

} // namespace

void rule_builder::require(match condition) {
  if (condition.ranges.empty()) return require(condition.negated);
  widen_prefixes(condition);
  rule_.conditions.push_back(std::move(condition));
}

void rule_builder::require_states(std::uint32_t states, bool negated) {
  constexpr std::uint32_t same_as_nftables = 0xf, dnat = 1 << 7, untracked = 1 << 8;
  if (states != dnat && (states & ~(same_as_nftables | untracked)) != 0) return require_unknown();
  const auto bits = (states & same_as_nftables) | ((states & untracked) != 0 ? nftables::state_untracked : 0);
  auto condition = states == dnat ? has_any(field::ct_status, nftables::status_dnat) : has_any(field::ct_state, bits);
  condition.negated = !negated;
  require(std::move(condition));
}

void rule_builder::require_address_types(field address_type, std::uint32_t types, bool negated) {
  constexpr unsigned type_count = 12;
  match condition{address_type, {}, negated};
  for (unsigned type = 0; type < type_count; ++type)
    if ((types >> type & 1) != 0) condition.ranges.emplace_back(type);
  if (types != 0) require(std::move(condition));
}

/// The type is the first byte of the header, where other protocols have the source port.
void rule_builder::require_icmp_type(std::uint8_t type, bool negated) {
  require(match{field::sport, {nftables::interval(uint128{type} << 8)}, negated, 0xff00});
}

void rule_builder::set_result(const verdict& result) {
  // These chains belong to add-ons of the cluster. kube-proxy's only concern Services, and CNI plugins accept the
  // traffic of their pods by marks that they set themselves.
  const auto& target = result.chain;
  if (target.starts_with("KUBE-")) return;
  const bool is_cni = target.starts_with("cali-") || target.starts_with("CILIUM");
  if (is_cni) require_unknown();
  rule_.result = is_cni ? verdict::accept() : result;
  has_result_ = true;
}

void rule_builder::set_target(std::string_view name) {
  if (name == "ACCEPT") set_result(verdict::accept());
  if (name == "DROP" || name == "REJECT") set_result(verdict::drop());
  if (name == "RETURN") set_result(verdict::leave());
}

std::optional<ip_family> rule_builder::family() const {
  for (const auto family : {ip_family::ipv4, ip_family::ipv6})
    if (std::ranges::count(rule_.conditions, is(field::nfproto, nftables::nfproto_of(family))) > 0) return family;
  return std::nullopt;
}

void rule_builder::add_to(std::vector<rule>& rules) const {
  if (can_match_ && has_result_) rules.push_back(rule_);
}

} // namespace troupe::net::firewall
