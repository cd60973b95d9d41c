#include "net/firewall/nftables_reader.hpp"
#include "net/firewall/loaded_value.hpp"
#include "net/firewall/xtables.hpp"
#include "net/nftables/annotations.hpp"
#include "net/nftables/listing.hpp"
#include "net/nftables/objects.hpp"
#include "net/nftables/syntax.hpp"
#include <algorithm>
#include <linux/netfilter/nf_tables.h>

namespace troupe::net::firewall {

namespace {

namespace nft = nftables;

/// A rule with a larger set is opaque.
constexpr std::size_t set_elements_max = 20'000;
/// For the rules of one table, and again for its sets.
constexpr std::size_t filter_bytes_max = 32 << 20;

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
    if (branches_.empty()) return rule_.add_to(out_);
    for (const auto& each : branches_)
      add_branch(each);
  }

private:
  void add_branch(const lookup_branch& branch) const {
    auto own = rule_;
    if (branch.result) own.set_result(*branch.result);
    if (branch.ranges.empty()) own.require_unknown();
    for (std::size_t part = 0; part < branch.ranges.size(); ++part)
      branch_key_.at(part).require(own, branch.ranges[part], false);
    own.add_to(out_);
  }

  [[nodiscard]] bool has(std::uint16_t id) const { return nftnl_expr_is_set(current_, id); }
  [[nodiscard]] std::uint32_t number(std::uint16_t id) const { return nftnl_expr_get_u32(current_, id); }
  [[nodiscard]] std::string_view bytes(std::uint16_t id) const {
    return nft::attribute_bytes(nftnl_expr_get, current_, id);
  }
  [[nodiscard]] const char* name_at(std::uint16_t id) const { return nftnl_expr_get_str(current_, id); }
  /// The kernel has one numbering for registers of 16 bytes, and one for those of 4.
  [[nodiscard]] std::size_t word_at(std::uint16_t id) const {
    const std::size_t name = number(id);
    return name >= NFT_REG32_00 ? name - NFT_REG32_00 + 4 : name * 4;
  }
  std::optional<loaded_value>& register_at(std::uint16_t id) { return registers_[word_at(id)]; }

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
    // Ordinary packets have no IPv6 extension headers, for which ufw has rules.
    if (name == "exthdr" && number(NFTNL_EXPR_EXTHDR_OP) == NFT_EXTHDR_OP_IPV6 && number(NFTNL_EXPR_EXTHDR_FLAGS) == 0)
      return rule_.require(false);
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
    if (result && result->size() > 1 && (result->is_sortable || !info_of(result->stored_as).is_host_order))
      result.reset();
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
      return second.require(rule_, {second.number(rest)}, false);
    }
    nft::interval range = left->number(data);
    if (operation == NFT_CMP_LTE || operation == NFT_CMP_GT) range.first = 0;
    if (operation == NFT_CMP_GTE || operation == NFT_CMP_LT) range.last = info_of(left->stored_as).max();
    left->require(rule_, {range}, operation == NFT_CMP_NEQ || operation == NFT_CMP_GT || operation == NFT_CMP_LT);
  }

  void read_range() {
    const auto& left = register_at(NFTNL_EXPR_RANGE_SREG);
    if (!left) return rule_.require_unknown();
    const nft::interval range{left->number(bytes(NFTNL_EXPR_RANGE_FROM_DATA)),
                              left->number(bytes(NFTNL_EXPR_RANGE_TO_DATA))};
    left->require(rule_, {range}, number(NFTNL_EXPR_RANGE_OP) == NFT_RANGE_NEQ);
  }

  /// Returns nothing if a part of the key is unknown.
  std::vector<loaded_value> key_at(std::size_t word, std::size_t size) {
    std::vector<loaded_value> out;
    for (const auto end = word + ((size + 3) / 4); word < end; word += out.back().words()) {
      const auto& part = registers_[word];
      if (!part) return {};
      out.push_back(*part);
    }
    return out;
  }

  void read_lookup() {
    const bool is_map = has(NFTNL_EXPR_LOOKUP_DREG);
    if (is_map && number(NFTNL_EXPR_LOOKUP_DREG) != NFT_REG_VERDICT) return load(NFTNL_EXPR_LOOKUP_DREG, std::nullopt);
    const auto& set = sets_(name_at(NFTNL_EXPR_LOOKUP_SET));
    const bool negated = (number(NFTNL_EXPR_LOOKUP_FLAGS) & NFT_LOOKUP_F_INV) != 0;
    auto key = key_at(word_at(NFTNL_EXPR_LOOKUP_SREG), set.key_size);
    auto branches = branches_of(set, key);
    if (branches.empty()) return rule_.require(negated);
    if (!is_map && branches.front().ranges.size() == 1)
      return key.front().require(rule_, std::move(branches.front().ranges.front()), negated);
    if (negated || !branches_.empty()) rule_.require_unknown();
    if (negated) return;
    branches_ = std::move(branches);
    branch_key_ = std::move(key);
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
  std::map<std::size_t, std::optional<loaded_value>> registers_;
  /// Set if the rule has a verdict map or a concatenation. It then becomes one rule for each branch.
  std::vector<lookup_branch> branches_;
  std::vector<loaded_value> branch_key_;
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
    const auto status = nft::status_of(out_.table);
    if (!status) return failure(status.error());
    if (status->is_dormant) return out_;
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
    for (const auto& each : found->second.elements)
      if (each.expires.count() > 0 && !found->second.is_truncated) out_.expires = std::min(out_.expires, each.expires);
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
