#include "net/nftables/syntax.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <fmt/format.h>

namespace troupe::net::nftables {

namespace {

template <class Items, class Print> std::string joined(const Items& items, std::string_view separator, Print print) {
  std::vector<std::string> parts;
  parts.reserve(items.size());
  for (const auto& each : items)
    parts.emplace_back(print(each));
  return text::join(parts, separator);
}

std::string duration_text(std::chrono::milliseconds time) {
  return time.count() % 1000 == 0 ? fmt::format("{}s", time.count() / 1000) : fmt::format("{}ms", time.count());
}

std::string interface_text(uint128 number, std::string_view suffix = "") {
  const auto bytes = to_bytes(data_type::ifname, number);
  return fmt::format("\"{}{}\"", bytes.substr(0, bytes.find('\0')), suffix);
}

std::string value_text(const value& one) {
  const auto number = static_cast<std::uint64_t>(one.number);
  switch (one.type) {
  case data_type::ipv4_addr:
  case data_type::ipv6_addr:
    return one.address().to_string();
  case data_type::ether_addr:
    return joined(to_bytes(one.type, number), ":", [](char byte) { return text::to_hex({&byte, 1}); });
  case data_type::ifname:
    return interface_text(one.number);
  case data_type::mark:
    return fmt::format("{:#x}", number);
  case data_type::inet_proto:
    if (number == proto_tcp) return "tcp";
    if (number == proto_udp) return "udp";
    break;
  case data_type::fib_addrtype:
    if (number == route_local) return "local";
    break;
  default:
    break;
  }
  return std::to_string(number);
}

std::string range_text(data_type type, const interval& range) {
  auto first = value_text({type, range.first});
  if (range.first == range.last) return first;
  if (type == data_type::ifname) return interface_text(range.first, "*");
  if ((type != data_type::ipv4_addr && type != data_type::ipv6_addr) || !range.is_prefix())
    return first + "-" + value_text({type, range.last});
  auto length = 8 * info_of(type).size;
  for (auto host_bits = range.last - range.first; host_bits != 0; host_bits >>= 1)
    --length;
  return fmt::format("{}/{}", first, length);
}

std::string key_text(const operands& key) {
  return joined(key, " . ", [](const operand& each) {
    std::string out(info_of(each.id).name);
    if (each.modulus != 0) out += fmt::format(" mod {}", each.modulus);
    if (each.offset != 0) out += fmt::format(" offset {}", each.offset);
    return out;
  });
}

/// Returns an empty string unless the match tests for any of some named conntrack flags.
std::string flags_text(const match& test) {
  constexpr auto states = std::to_array<std::pair<std::uint32_t, std::string_view>>({{state_invalid, "invalid"},
                                                                                     {state_established, "established"},
                                                                                     {state_related, "related"},
                                                                                     {state_new, "new"},
                                                                                     {state_untracked, "untracked"}});
  if (test == has_any(field::ct_status, status_dnat)) return "dnat";
  if (test != has_any(field::ct_state, static_cast<std::uint32_t>(test.mask))) return {};
  std::vector<std::string_view> names;
  for (const auto& [bit, name] : states)
    if ((test.mask & bit) != 0) names.push_back(name);
  return text::join(names, ",");
}

struct statement_printer {
  table_family family;

  std::string operator()(const match& test) const {
    const auto type = test.left.type();
    auto out = key_text({test.left});
    if (const auto flags = flags_text(test); !flags.empty()) return out + " " + flags;
    if (test.mask != all_bits) out += " and " + value_text({type, test.mask});
    out += test.negated ? " != " : test.mask != all_bits ? " == " : " ";
    const auto ranges = joined(test.ranges, ", ", [type](const interval& each) { return range_text(type, each); });
    return out + (test.ranges.size() == 1 ? ranges : "{ " + ranges + " }");
  }
  std::string operator()(const lookup& test) const {
    return fmt::format("{} {}@{}", key_text(test.key), test.negated ? "!= " : "", test.set);
  }
  std::string operator()(const verdict& result) const {
    constexpr std::array words{"accept", "drop", "jump ", "goto ", "return"};
    return words.at(static_cast<std::size_t>(result.kind)) + result.chain;
  }
  std::string operator()(const verdict_map& from) const { return key_text(from.key) + " vmap @" + from.map; }
  std::string operator()(const change_mark& mark) const {
    return fmt::format("meta mark set meta mark {} {:#x}", mark.inverts ? "xor" : "or", mark.bits);
  }
  std::string operator()(const source_nat& nat) const {
    return nat.is_fully_random ? "masquerade fully-random" : "masquerade";
  }
  std::string operator()(const destination_nat& nat) const {
    if (!nat.port_map.empty())
      return fmt::format("dnat to {0} map @{1} : {0} map @{2}", key_text(nat.key), nat.map, nat.port_map);
    return fmt::format("dnat {} to {} map @{}", nat.family == ip_family::ipv6 ? "ip6" : "ip", key_text(nat.key),
                       nat.map);
  }
  std::string operator()(const reject& response) const {
    if (response.with_reset) return "reject with tcp reset";
    return family == table_family::inet ? "reject with icmpx type port-unreachable" : "reject";
  }
  std::string operator()(const rate_limit& limit) const {
    return fmt::format("limit rate {}/second burst {} packets", limit.per_second, limit.burst);
  }
  std::string operator()(const update_set& update) const {
    auto out = fmt::format("update @{} {{ {}", update.set, key_text(update.key));
    if (update.timeout.count() != 0) out += " timeout " + duration_text(update.timeout);
    if (update.limit) out += " " + (*this)(*update.limit);
    if (!update.data.empty()) out += " : " + key_text(update.data);
    return out + " }";
  }
  std::string operator()(const log_packet& log) const {
    return fmt::format("log prefix \"{}\" group {}", log.prefix, log.group);
  }
  std::string operator()(const counter& /*unused*/) const { return "counter"; }
};

std::string element_key_text(const element& one) {
  const auto& last = one.last.empty() ? one.key : one.last;
  std::size_t index = 0;
  return joined(one.key, " . ",
                [&](const value& part) { return range_text(part.type, {part.number, last.at(index++).number}); });
}

std::string element_text(const element& one) {
  auto out = element_key_text(one);
  if (one.timeout.count() != 0) out += " timeout " + duration_text(one.timeout);
  if (one.expires.count() != 0) out += " expires " + duration_text(one.expires);
  if (one.result) out += " : " + statement_printer{table_family::inet}(*one.result);
  if (!one.data.empty()) out += " : " + joined(one.data, " . ", value_text);
  return out;
}

std::string declaration_text(const add_set& set) {
  const auto types = [&](const operands& key) {
    if (set.needs_typeof()) return key_text(key);
    return joined(key, " . ", [](const operand& each) { return info_of(each.type()).name; });
  };
  auto out = (set.needs_typeof() ? "typeof " : "type ") + types(set.key);
  if (set.has_verdicts) out += " : verdict";
  if (!set.data.empty()) out += " : " + types(set.data);
  std::vector<std::string_view> flags;
  if (set.is_dynamic) flags.emplace_back("dynamic");
  if (set.has_intervals) flags.emplace_back("interval");
  if (set.has_timeouts) flags.emplace_back("timeout");
  if (set.size != 0) out += fmt::format("; size {}", set.size);
  if (!flags.empty()) out += "; flags " + text::join(flags, ", ");
  if (set.timeout.count() != 0) out += "; timeout " + duration_text(set.timeout);
  return out;
}

struct command_printer {
  table_family family;
  std::string table;

  std::string operator()(const add_table& /*unused*/) const { return "add table " + table; }
  std::string operator()(const delete_table& /*unused*/) const { return "delete table " + table; }
  std::string operator()(const add_chain& chain) const {
    constexpr std::array hooks{"prerouting", "input", "forward", "output", "postrouting"};
    auto out = fmt::format("add chain {} {}", table, chain.name);
    if (const auto& base = chain.base)
      out += fmt::format(" {{ type {} hook {} priority {}; }}", base->is_nat ? "nat" : "filter",
                         hooks.at(static_cast<std::size_t>(base->at)), base->priority);
    return out;
  }
  std::string operator()(const flush_chain& chain) const { return fmt::format("flush chain {} {}", table, chain.name); }
  std::string operator()(const delete_chain& chain) const {
    return fmt::format("delete chain {} {}", table, chain.name);
  }
  std::string operator()(const add_set& set) const {
    return fmt::format("add {} {} {} {{ {}; }}", set.has_verdicts || !set.data.empty() ? "map" : "set", table, set.name,
                       declaration_text(set));
  }
  std::string operator()(const delete_set& set) const { return fmt::format("delete set {} {}", table, set.name); }
  std::string operator()(const add_rule& rule) const {
    auto out = fmt::format("{} rule {} {} ", rule.before ? "insert" : "add", table, rule.chain);
    if (const auto handle = rule.before.value_or(0); handle != 0) out += fmt::format("handle {} ", handle);
    out +=
        joined(rule.body, " ", [this](const statement& each) { return std::visit(statement_printer{family}, each); });
    return rule.comment.empty() ? out : fmt::format("{} comment \"{}\"", out, rule.comment);
  }
  std::string operator()(const delete_rule& rule) const {
    return fmt::format("delete rule {} {} handle {}", table, rule.chain, rule.handle);
  }
  std::string operator()(const add_elements& added) const {
    return fmt::format("add element {} {} {{ {} }}", table, added.set, joined(added.elements, ", ", element_text));
  }
  std::string operator()(const delete_elements& deleted) const {
    return fmt::format("delete element {} {} {{ {} }}", table, deleted.set,
                       joined(deleted.elements, ", ", element_key_text));
  }
};

} // namespace

std::string to_text(const table_id& table) {
  if (table.family == table_family::inet) return "inet " + table.name;
  return (table.family == table_family::ip6 ? "ip6 " : "ip ") + table.name;
}

std::string to_text(const command& one) {
  return std::visit(command_printer{one.table.family, to_text(one.table)}, one.change);
}

std::string to_text(const transaction& all) {
  return joined(all.commands, "", [](const command& each) { return to_text(each) + "\n"; });
}

} // namespace troupe::net::nftables
