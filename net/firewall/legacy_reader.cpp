#include "net/firewall/legacy_reader.hpp"
#include "net/firewall/rule_builder.hpp"
#include "policies/text/strings.hpp"
#include <array>
#include <span>
#include <utility>

namespace troupe::net::firewall {

namespace {

using named_number = std::pair<std::string_view, std::uint32_t>;
constexpr auto protocol_numbers = std::to_array<named_number>(
    {{"icmp", 1}, {"igmp", 2}, {"tcp", 6}, {"udp", 17}, {"gre", 47}, {"esp", 50}, {"ipv6-icmp", 58}, {"sctp", 132}});
constexpr auto state_bits = std::to_array<named_number>(
    {{"INVALID", 1}, {"ESTABLISHED", 2}, {"RELATED", 4}, {"NEW", 8}, {"DNAT", 128}, {"UNTRACKED", 256}});
constexpr auto address_type_bits =
    std::to_array<named_number>({{"UNICAST", 2}, {"LOCAL", 4}, {"BROADCAST", 8}, {"ANYCAST", 16}, {"MULTICAST", 32}});
constexpr auto tcp_flag_bits = std::to_array<named_number>(
    {{"NONE", 0}, {"FIN", 1}, {"SYN", 2}, {"RST", 4}, {"PSH", 8}, {"ACK", 16}, {"URG", 32}});

std::optional<std::uint32_t> number_in(std::string_view word) {
  return word.starts_with("0x") ? text::parse_integer<std::uint32_t>(word.substr(2), 16)
                                : text::parse_integer<std::uint32_t>(word);
}

/// Combines the bits of a list such as "NEW,ESTABLISHED".
std::optional<std::uint32_t> bits_in(std::string_view list, std::span<const named_number> names) {
  std::uint32_t out = 0;
  for (const auto word : text::split(list, ',')) {
    const auto known = std::ranges::find(names, word, &named_number::first);
    const auto number = known == names.end() ? number_in(word) : known->second;
    if (!number) return std::nullopt;
    out |= *number;
  }
  return out;
}

/// A word in quotes can contain spaces, and escaped quotes.
std::vector<std::string> split_options(std::string_view line) {
  std::vector<std::string> out(1);
  bool is_quoted = false, is_escaped = false;
  for (const char each : line) {
    const bool is_literal = std::exchange(is_escaped, !is_escaped && each == '\\');
    if (!is_literal && each == '"')
      is_quoted = !is_quoted;
    else if (!is_literal && each == ' ' && !is_quoted)
      out.emplace_back();
    else if (!is_escaped)
      out.back() += each;
  }
  return out;
}

class option_parser {
public:
  option_parser(const filter& all, ip_family family, std::uint64_t place, std::span<const std::string> words)
      : filter_(all), family_(family), rule_(place), words_(words) {}

  void parse_into(std::vector<rule>& rules) {
    while (!words_.empty()) {
      auto option = next();
      negated_ = option == "!";
      if (negated_) option = next();
      if (option == "-j" || option == "-g") {
        read_target(option == "-g");
        break;
      }
      if (option.starts_with('-') && !read_header(option) && !read_extension(option)) rule_.require_unknown();
    }
    rule_.add_to(rules);
  }

private:
  std::string_view next() {
    if (words_.empty()) return {};
    return std::exchange(words_, words_.subspan(1)).front();
  }

  void read_target(bool is_goto) {
    const std::string name(next());
    if (!filter_.chains.contains(name)) return rule_.set_target(name);
    rule_.set_result(is_goto ? verdict::go_to(name) : verdict::jump(name));
  }

  bool read_address(field id) {
    const auto range = text::parse_cidr(next());
    if (range) rule_.require(match{id, {{range->network().number(), range->last().number()}}, negated_});
    return range.has_value();
  }

  bool read_interface(field id) {
    auto name = next();
    const bool is_wildcard = name.ends_with('+');
    if (is_wildcard) name.remove_suffix(1);
    const auto mask = is_wildcard ? nftables::interface_number(std::string(name.size(), '\xff')) : nftables::all_bits;
    if (!name.empty()) rule_.require(match{id, {nftables::interval(nftables::interface_number(name))}, negated_, mask});
    return true;
  }

  /// Reads a list such as "22,8000:8999".
  bool read_ranges(field id, char separator) {
    match condition{id, {}, negated_};
    for (auto item : text::split(next(), ',')) {
      const auto first = number_in(text::take_until(item, separator)), last = item.empty() ? first : number_in(item);
      if (!first || !last) return false;
      condition.ranges.emplace_back(*first, *last);
    }
    rule_.require(std::move(condition));
    return true;
  }

  bool require_bits(field id, std::optional<std::uint32_t> bits, std::optional<std::uint32_t> mask = ~0U) {
    if (bits && mask) rule_.require(match{id, {nftables::interval(*bits)}, negated_, *mask});
    return bits && mask;
  }

  /// These return false for an option that they cannot evaluate.
  bool read_header(std::string_view option) {
    if (option == "-s") return read_address(nftables::saddr(family_));
    if (option == "-d") return read_address(nftables::daddr(family_));
    if (option == "-i") return read_interface(field::iifname);
    if (option == "-o") return read_interface(field::oifname);
    if (option == "-p") return require_bits(field::l4proto, bits_in(next(), protocol_numbers));
    if (option == "--sport" || option == "--sports") return read_ranges(field::sport, ':');
    if (option == "--dport" || option == "--dports") return read_ranges(field::dport, ':');
    if (option == "--uid-owner" || option == "--gid-owner") return read_ranges(field::user, '-');
    if (option == "--tcp-flags") {
      const auto mask = bits_in(next(), tcp_flag_bits);
      return require_bits(field::tcp_flags, bits_in(next(), tcp_flag_bits), mask);
    }
    if (option != "--mark") return false;
    auto mask = next();
    const auto mark = number_in(text::take_until(mask, '/'));
    return require_bits(field::mark, mark, mask.empty() ? ~0U : number_in(mask));
  }

  bool read_extension(std::string_view option) {
    const auto argument = words_.empty() ? std::string_view() : words_.front();
    if (option == "--comment") {
      rule_.set_comment(next());
    } else if (option == "--ctstate" || option == "--state") {
      rule_.require_states(bits_in(argument, state_bits).value_or(~0U), negated_);
    } else if (option == "--src-type" || option == "--dst-type") {
      const auto types = bits_in(argument, address_type_bits);
      if (!types) return false;
      rule_.require_address_types(option == "--src-type" ? field::saddr_type : field::daddr_type, *types, negated_);
    } else if (option == "--icmp-type" || option == "--icmpv6-type") {
      if (argument != "any") rule_.require_icmp_type(text::leading_number<std::uint8_t>(argument), negated_);
    } else if (option == "--pkt-type") {
      rule_.require((argument == "unicast") != negated_);
    } else if (option == "--rt-type") {
      rule_.require(false); // ufw drops an obsolete IPv6 routing header.
    } else {
      return option == "-m" || option == "--limit" || option == "--limit-burst";
    }
    return true;
  }

  const filter& filter_;
  ip_family family_;
  rule_builder rule_;
  std::span<const std::string> words_;
  bool negated_ = false;
};

} // namespace

filter parse_legacy_filter(ip_family family, std::string_view listing, std::string table) {
  filter out{{nftables::table_family_of(family), std::move(table)}, true};
  std::map<std::string, std::uint64_t> rule_counts;
  // The listing declares all chains before the first rule.
  for (const auto line : text::split(listing, '\n')) {
    const auto words = split_options(line);
    if (words.size() < 2) continue;
    const auto& name = words[1];
    auto& current = out.chains[name];
    if (words[0] == "-P") {
      if (name == "INPUT") current.at = hook::input;
      if (name == "FORWARD") current.at = hook::forward;
      if (name == "OUTPUT") current.at = hook::output;
      current.drops = words.back() == "DROP";
    } else if (words[0] == "-A") {
      option_parser(out, family, ++rule_counts[name], std::span(words).subspan(2)).parse_into(current.rules);
    }
  }
  return out;
}

} // namespace troupe::net::firewall
