#include "net/firewall/nftables_reader.hpp"
#include "net/firewall/xtables.hpp"
#include "net/nftables/annotations.hpp"
#include "net/nftables/listing.hpp"
#include "net/nftables/objects.hpp"
#include "net/nftables/syntax.hpp"
#include <algorithm>
#include <linux/netfilter/nf_tables.h>
#include <net/if.h>

namespace troupe::net::firewall {

namespace {

namespace nft = nftables;

/// A rule with a larger set is opaque.
constexpr std::size_t set_elements_max = 20'000;
/// For the rules of one table, and again for its sets.
constexpr std::size_t filter_bytes_max = 32 << 20;

/// What a register holds.
struct loaded_value {
  enum class conversion : std::uint8_t { none, interface_index, ether_type, packet_type };

  field id;
  nft::data_type stored_as = info_of(id).type;
  conversion converts = conversion::none;
  uint128 mask = nft::all_bits;
  bool is_sortable = false;
  std::optional<field> next{}; ///< nft and iptables compare adjacent fields, such as both ports, in one step.

  [[nodiscard]] uint128 number(std::string_view bytes) const { return from_bytes(stored_as, bytes, is_sortable); }
  void keep_leading(std::size_t bytes) {
    if (bytes < info_of(stored_as).size) mask &= number(std::string(bytes, '\xff'));
  }
};

void require_value(rule_builder& to, const loaded_value& left, std::vector<nft::interval> ranges, bool negated) {
  using enum loaded_value::conversion;
  constexpr unsigned ether_ipv4 = 0x0800, ether_ipv6 = 0x86dd, to_this_host = 0;
  if (left.next) return to.require_unknown();
  match condition{left.id, std::move(ranges), negated, left.mask};
  if (left.converts == packet_type) return to.require(condition.holds_for(to_this_host));
  for (auto& range : condition.ranges) {
    if (left.converts == none) break;
    if (range.first != range.last) return to.require_unknown();
    std::array<char, IF_NAMESIZE> name{'?'}; // No interface has this name.
    if (left.converts == interface_index) ::if_indextoname(static_cast<unsigned>(range.first), name.data());
    if (left.converts == interface_index)
      range = nft::interface_number(name.data());
    else if (range.first == ether_ipv4 || range.first == ether_ipv6)
      range = nft::nfproto_of(range.first == ether_ipv6 ? ip_family::ipv6 : ip_family::ipv4);
    else
      range = uint128{0};
  }
  to.require(std::move(condition));
}

struct set_entry {
  nft::interval keys;
  std::optional<verdict> result;
};

/// Returns nothing if the keys are concatenations, or if not all elements were read.
std::optional<std::vector<set_entry>> entries_of(const nft::stored_set& set, const loaded_value& key) {
  const auto has_other_key = [&](auto& each) { return each.key.size() != info_of(key.stored_as).size; };
  if (set.is_truncated || std::ranges::any_of(set.elements, has_other_key)) return std::nullopt;
  auto sorted = set.elements;
  std::ranges::sort(sorted, {}, [&](auto& each) { return std::pair(key.number(each.key), !each.ends_interval); });
  std::vector<set_entry> out;
  for (const auto& each : sorted) {
    const auto number = key.number(each.key);
    if (!each.ends_interval)
      out.push_back({{number, set.has_intervals ? info_of(key.stored_as).max() : number}, each.result});
    else if (!out.empty())
      out.back().keys.last = std::min(out.back().keys.last, number - 1);
  }
  return out;
}

using set_source = std::function<const nft::stored_set&(const std::string& name)>;

/// Follows the expressions of one rule through the registers.
class rule_decoder {
public:
  rule_decoder(nftnl_rule* source, nft::table_family family, const set_source& sets, std::vector<rule>& out)
      : source_(source), family_(family), sets_(sets), out_(out), rule_(nftnl_rule_get_u64(source, NFTNL_RULE_HANDLE)) {
  }

  void decode() {
    rule_.set_comment(nft::comment_in(nft::attribute_bytes(nftnl_rule_get_data, source_, NFTNL_RULE_USERDATA)));
    nft::for_expressions(source_, [this](std::string_view name, const nftnl_expr* expression) {
      current_ = expression;
      read_expression(name);
    });
    rule_.add_to(out_);
  }

private:
  [[nodiscard]] bool has(std::uint16_t id) const { return nftnl_expr_is_set(current_, id); }
  [[nodiscard]] std::uint32_t number(std::uint16_t id) const { return nftnl_expr_get_u32(current_, id); }
  [[nodiscard]] std::string_view bytes(std::uint16_t id) const {
    return nft::attribute_bytes(nftnl_expr_get, current_, id);
  }
  [[nodiscard]] const char* name_at(std::uint16_t id) const { return nftnl_expr_get_str(current_, id); }
  /// The kernel reports each register by one number, although it accepts two.
  std::optional<loaded_value>& register_at(std::uint16_t id) { return registers_[number(id)]; }

  void read_expression(std::string_view name) {
    if (name == "payload") return read_payload();
    if (name == "meta") return read_meta();
    if (name == "ct") return read_conntrack();
    if (name == "fib") return read_route();
    if (name == "bitwise") return read_bitwise();
    if (name == "byteorder") return read_byte_order();
    if (name == "cmp") return read_comparison();
    if (name == "range") return read_range();
    if (name == "lookup") return read_lookup();
    if (name == "immediate") return read_immediate();
    if (name == "reject") return rule_.set_result(verdict::drop());
    if (name == "target") return rule_.set_target(name_at(NFTNL_EXPR_TG_NAME));
    if (name == "match")
      return read_xtables_match(rule_, name_at(NFTNL_EXPR_MT_NAME), number(NFTNL_EXPR_MT_REV),
                                bytes(NFTNL_EXPR_MT_INFO));
    // Ordinary traffic stays below a rate limit.
    if (name == "limit") return rule_.require((number(NFTNL_EXPR_LIMIT_FLAGS) & NFT_LIMIT_F_INV) == 0);
    if (name == "counter" || name == "log") return;
    registers_.clear();
    rule_.require_unknown();
  }

  void load(std::uint16_t target, std::optional<field> id) {
    if (has(target)) register_at(target) = id ? std::optional(loaded_value{*id}) : std::nullopt;
  }

  [[nodiscard]] std::optional<field> network_field(std::uint32_t offset) const {
    constexpr std::uint32_t ipv4_protocol = 9, ipv6_next_header = 6;
    auto family = rule_.family();
    if (family_ != nft::table_family::inet)
      family = family_ == nft::table_family::ip6 ? ip_family::ipv6 : ip_family::ipv4;
    if (!family) return std::nullopt;
    if (offset == (family == ip_family::ipv6 ? ipv6_next_header : ipv4_protocol)) return field::l4proto;
    const auto found = find_field(nft::field_source::network, offset);
    return found == nft::saddr(*family) || found == nft::daddr(*family) ? found : std::nullopt;
  }

  void read_payload() {
    const auto base = number(NFTNL_EXPR_PAYLOAD_BASE), offset = number(NFTNL_EXPR_PAYLOAD_OFFSET),
               length = number(NFTNL_EXPR_PAYLOAD_LEN);
    const auto field_at = [&](std::uint32_t position) -> std::optional<field> {
      if (base == NFT_PAYLOAD_NETWORK_HEADER) return network_field(position);
      return base == NFT_PAYLOAD_TRANSPORT_HEADER ? find_field(nft::field_source::transport, position) : std::nullopt;
    };
    load(NFTNL_EXPR_PAYLOAD_DREG, field_at(offset));
    auto& target = register_at(NFTNL_EXPR_PAYLOAD_DREG);
    if (!target) return;
    target->keep_leading(length);
    const auto size = info_of(target->stored_as).size;
    if (length <= size) return;
    target->next = field_at(offset + size);
    if (!target->next || length > size + info_of(info_of(*target->next).type).size) target.reset();
  }

  void read_meta() {
    using enum loaded_value::conversion;
    using nft::data_type;
    if (!has(NFTNL_EXPR_META_DREG)) return;
    const auto key = number(NFTNL_EXPR_META_KEY);
    load(NFTNL_EXPR_META_DREG, key == NFT_META_SKGID ? field::user : find_field(nft::field_source::meta, key));
    auto& target = register_at(NFTNL_EXPR_META_DREG);
    if (key == NFT_META_IIF) target = {field::iifname, data_type::integer, interface_index};
    if (key == NFT_META_OIF) target = {field::oifname, data_type::integer, interface_index};
    if (key == NFT_META_PROTOCOL) target = {field::nfproto, data_type::inet_service, ether_type};
    if (key == NFT_META_PKTTYPE) target = {field::nfproto, data_type::nf_proto, packet_type};
  }

  void read_conntrack() {
    const auto key = number(NFTNL_EXPR_CT_KEY);
    if (!has(NFTNL_EXPR_CT_DIR)) return load(NFTNL_EXPR_CT_DREG, find_field(nft::field_source::conntrack, key));
    const bool is_original = nftnl_expr_get_u8(current_, NFTNL_EXPR_CT_DIR) == 0;
    load(NFTNL_EXPR_CT_DREG, is_original ? find_field(nft::field_source::original, key) : std::nullopt);
  }

  void read_route() {
    const auto id = find_field(nft::field_source::route, number(NFTNL_EXPR_FIB_FLAGS));
    load(NFTNL_EXPR_FIB_DREG, number(NFTNL_EXPR_FIB_RESULT) == NFT_FIB_RESULT_ADDRTYPE ? id : std::nullopt);
  }

  void read_bitwise() {
    auto result = register_at(NFTNL_EXPR_BITWISE_SREG);
    const auto inverted = bytes(NFTNL_EXPR_BITWISE_XOR);
    if (inverted.empty() || inverted.find_first_not_of('\0') != std::string_view::npos) result.reset();
    if (result) result->mask &= result->number(bytes(NFTNL_EXPR_BITWISE_MASK));
    register_at(NFTNL_EXPR_BITWISE_DREG) = result;
  }

  void read_byte_order() {
    auto result = register_at(NFTNL_EXPR_BYTEORDER_SREG);
    if (result && (result->is_sortable || !info_of(result->stored_as).is_host_order)) result.reset();
    if (result) result->is_sortable = true;
    register_at(NFTNL_EXPR_BYTEORDER_DREG) = result;
  }

  void read_comparison() {
    auto left = register_at(NFTNL_EXPR_CMP_SREG);
    if (!left) return rule_.require_unknown();
    const auto data = bytes(NFTNL_EXPR_CMP_DATA);
    left->keep_leading(data.size());
    const auto operation = number(NFTNL_EXPR_CMP_OP);
    if (const auto next = left->next) {
      if (operation != NFT_CMP_EQ || left->mask != nft::all_bits) return rule_.require_unknown();
      const auto rest = data.substr(std::min<std::size_t>(data.size(), info_of(left->stored_as).size));
      loaded_value second{*next};
      second.keep_leading(rest.size());
      rule_.require(is(left->id, left->number(data)));
      return require_value(rule_, second, {second.number(rest)}, false);
    }
    nft::interval range = left->number(data);
    if (operation == NFT_CMP_LTE || operation == NFT_CMP_GT) range.first = 0;
    if (operation == NFT_CMP_GTE || operation == NFT_CMP_LT) range.last = info_of(left->stored_as).max();
    require_value(rule_, *left, {range},
                  operation == NFT_CMP_NEQ || operation == NFT_CMP_GT || operation == NFT_CMP_LT);
  }

  void read_range() {
    const auto& left = register_at(NFTNL_EXPR_RANGE_SREG);
    if (!left) return rule_.require_unknown();
    const nft::interval range{left->number(bytes(NFTNL_EXPR_RANGE_FROM_DATA)),
                              left->number(bytes(NFTNL_EXPR_RANGE_TO_DATA))};
    require_value(rule_, *left, {range}, number(NFTNL_EXPR_RANGE_OP) == NFT_RANGE_NEQ);
  }

  void read_lookup() {
    const auto left = register_at(NFTNL_EXPR_LOOKUP_SREG);
    const auto entries = left ? entries_of(sets_(name_at(NFTNL_EXPR_LOOKUP_SET)), *left) : std::nullopt;
    const bool is_map = has(NFTNL_EXPR_LOOKUP_DREG);
    if (is_map && number(NFTNL_EXPR_LOOKUP_DREG) != NFT_REG_VERDICT) return load(NFTNL_EXPR_LOOKUP_DREG, std::nullopt);
    if (!left || !entries) {
      if (is_map) rule_.set_result(verdict::accept());
      return rule_.require_unknown();
    }
    if (is_map) return read_verdict_map(*left, *entries);
    std::vector<nft::interval> ranges;
    for (const auto& each : *entries)
      ranges.push_back(each.keys);
    require_value(rule_, *left, std::move(ranges), (number(NFTNL_EXPR_LOOKUP_FLAGS) & NFT_LOOKUP_F_INV) != 0);
  }

  /// Each verdict becomes a rule of its own.
  void read_verdict_map(const loaded_value& left, const std::vector<set_entry>& entries) {
    std::map<std::pair<verdict_kind, std::string>, std::vector<nft::interval>> keys;
    for (const auto& each : entries)
      if (each.result) keys[{each.result->kind, each.result->chain}].push_back(each.keys);
    for (auto& [result, ranges] : keys) {
      auto branch = rule_;
      require_value(branch, left, std::move(ranges), false);
      branch.set_result({result.first, result.second});
      branch.add_to(out_);
    }
  }

  void read_immediate() {
    if (!has(NFTNL_EXPR_IMM_VERDICT)) return load(NFTNL_EXPR_IMM_DREG, std::nullopt);
    if (const auto result = nft::verdict_from(number(NFTNL_EXPR_IMM_VERDICT), name_at(NFTNL_EXPR_IMM_CHAIN)))
      rule_.set_result(*result);
  }

  nftnl_rule* source_;
  nft::table_family family_;
  const set_source& sets_;
  std::vector<rule>& out_;
  rule_builder rule_;
  const nftnl_expr* current_ = nullptr;
  std::map<std::uint32_t, std::optional<loaded_value>> registers_;
};

std::size_t bytes_of(const rule& one) {
  auto out = sizeof one + one.comment.size() + one.result.chain.size();
  for (const auto& each : one.conditions)
    out += sizeof each + (each.ranges.size() * sizeof(nft::interval));
  return out;
}

class filter_reader {
public:
  explicit filter_reader(const nft::table_id& table) : out_{table} {}

  error_or<filter> read() {
    const auto listed = nft::list_chains(out_.table);
    if (!listed) return failure(listed.error());
    for (const auto& [name, base, drops] : *listed)
      if (base && !base->is_nat && base->at >= hook::input && base->at <= hook::output) visit(name, {base->at, drops});
    while (!pending_.empty() && result_) {
      const auto name = std::move(pending_.back());
      pending_.pop_back();
      read_chain(name);
    }
    return result_.map([this] { return std::move(out_); });
  }

private:
  void visit(const std::string& name, const chain& found) {
    if (out_.chains.try_emplace(name, found).second) pending_.push_back(name);
  }

  const nft::stored_set& set_named(const std::string& name) {
    const auto [found, is_new] = sets_.try_emplace(name, nft::stored_set{.is_truncated = true});
    if (!is_new || set_bytes_ > filter_bytes_max) return found->second;
    if (auto set = nft::read_set(out_.table, name, set_elements_max))
      found->second = std::move(*set);
    else
      result_ = failure(set.error());
    set_bytes_ += found->second.elements.size() * sizeof(nft::stored_element);
    return found->second;
  }

  void read_chain(const std::string& name) {
    auto& rules = out_.chains.at(name).rules;
    const set_source sets = [this](const std::string& set) -> const nft::stored_set& { return set_named(set); };
    const auto restart = [&, before = rule_bytes_] {
      rules.clear();
      rule_bytes_ = before;
    };
    const auto done = nft::for_rules(out_.table, name, restart, [&](nftnl_rule* source) {
      const auto before = rules.size();
      rule_decoder(source, out_.table.family, sets, rules).decode();
      for (auto i = before; i < rules.size(); ++i)
        rule_bytes_ += bytes_of(rules[i]);
      return rule_bytes_ <= filter_bytes_max;
    });
    if (!done) result_ = done;
    if (rule_bytes_ > filter_bytes_max)
      result_ = failure(error_code::limit_exceeded,
                        fmt::format("the table {} has too many rules to check", to_text(out_.table)));
    for (const auto& each : rules)
      if (!each.result.chain.empty()) visit(each.result.chain, {});
  }

  filter out_;
  std::vector<std::string> pending_;
  std::map<std::string, nft::stored_set> sets_;
  std::size_t rule_bytes_ = 0, set_bytes_ = 0;
  error_or<> result_;
};

} // namespace

error_or<filter> read_filter(const nftables::table_id& table) { return filter_reader(table).read(); }

} // namespace troupe::net::firewall
