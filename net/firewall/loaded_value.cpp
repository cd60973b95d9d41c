#include "net/firewall/loaded_value.hpp"
#include <algorithm>
#include <array>
#include <net/if.h>

namespace troupe::net::firewall {

namespace {

using nftables::interval;
using nftables::stored_set;

/// Each element of a concatenation becomes a rule.
constexpr std::size_t concatenations_max = 1000;

/// Finds the branch with this verdict, or adds one.
lookup_branch& branch_for(std::vector<lookup_branch>& all, const std::optional<verdict>& result) {
  const auto found = std::ranges::find(all, result, &lookup_branch::result);
  return found != all.end() ? *found : all.emplace_back(lookup_branch{{}, result});
}

std::vector<lookup_branch> branches_by_verdict(const stored_set& set, const loaded_value& key) {
  auto sorted = set.elements;
  std::ranges::sort(sorted, {}, [&](auto& each) { return std::pair(key.number(each.key), !each.ends_interval); });
  std::vector<lookup_branch> out;
  for (auto each = sorted.begin(); each != sorted.end(); ++each) {
    if (each->ends_interval) continue;
    interval keys = key.number(each->key);
    // The next element ends an interval.
    if (set.has_intervals)
      keys.last = each + 1 == sorted.end() ? info_of(key.stored_as).max() : key.number(each[1].key) - 1;
    auto& ranges = branch_for(out, each->result).ranges;
    ranges.resize(1);
    ranges.front().push_back(keys);
  }
  return out;
}

std::vector<lookup_branch> branches_by_element(const stored_set& set, const std::vector<loaded_value>& key) {
  std::vector<lookup_branch> out;
  for (const auto& each : set.elements) {
    std::string_view first = each.key, last = each.last_key.empty() ? each.key : each.last_key;
    auto& ranges = out.emplace_back(lookup_branch{{}, each.result}).ranges;
    for (const auto& part : key) {
      ranges.push_back({{part.number(first), part.number(last)}});
      for (auto* bytes : {&first, &last})
        bytes->remove_prefix(std::min(bytes->size(), 4 * part.words()));
    }
  }
  return out;
}

} // namespace

void loaded_value::keep_leading(std::size_t bytes) {
  if (bytes < size()) mask &= number(std::string(bytes, '\xff'));
}

void loaded_value::require(rule_builder& to, std::vector<interval> ranges, bool negated) const {
  constexpr unsigned ether_ipv4 = 0x0800, ether_ipv6 = 0x86dd, to_this_host = 0;
  if (next) return to.require_unknown();
  match condition{id, std::move(ranges), negated, mask};
  if (converts == conversion::packet_type) return to.require(condition.holds_for(to_this_host));
  if (converts == conversion::none) return to.require(std::move(condition));
  for (auto& range : condition.ranges) {
    if (range.first != range.last) return to.require_unknown();
    if (converts == conversion::interface_index) {
      std::array<char, IF_NAMESIZE> name{'?'}; // No interface has this name.
      ::if_indextoname(static_cast<unsigned>(range.first), name.data());
      range = nftables::interface_number(name.data());
    } else if (range.first == ether_ipv4 || range.first == ether_ipv6) {
      range = nftables::nfproto_of(range.first == ether_ipv6 ? ip_family::ipv6 : ip_family::ipv4);
    } else {
      range = uint128{0};
    }
  }
  to.require(std::move(condition));
}

std::vector<lookup_branch> branches_of(const stored_set& set, const std::vector<loaded_value>& key) {
  const bool has_catch_all = std::ranges::any_of(set.elements, [](const auto& each) { return each.key.empty(); });
  const bool is_readable = !set.is_truncated && !has_catch_all;
  if (is_readable && key.size() == 1) return branches_by_verdict(set, key.front());
  if (is_readable && !key.empty() && set.elements.size() <= concatenations_max) return branches_by_element(set, key);
  std::vector<lookup_branch> out;
  for (const auto& each : set.elements)
    if (!each.ends_interval) branch_for(out, each.result);
  if (set.is_truncated && out.empty()) out.emplace_back();
  return out;
}

} // namespace troupe::net::firewall
