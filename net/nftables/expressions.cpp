#include "net/nftables/expressions.hpp"
#include <algorithm>
#include <array>
#include <linux/netfilter/nf_tables.h>
#include <utility>

namespace troupe::net::nftables {

namespace {

/// Sets the attributes of an expression that a rule owns.
class expression_editor {
public:
  explicit expression_editor(nftnl_expr* edited) : edited_(edited) {}

  expression_editor& u32(std::uint16_t id, std::uint32_t number) { return raw(id, &number, sizeof number); }
  template <class Integer> expression_editor& sized(std::uint16_t id, Integer number) {
    return raw(id, &number, sizeof number);
  }
  expression_editor& bytes(std::uint16_t id, std::string_view data) { return raw(id, data.data(), data.size()); }
  expression_editor& name(std::uint16_t id, const std::string& content) {
    return raw(id, content.c_str(), content.size() + 1);
  }
  expression_editor& limit(const rate_limit& rate) {
    sized<std::uint64_t>(NFTNL_EXPR_LIMIT_RATE, rate.per_second).sized<std::uint64_t>(NFTNL_EXPR_LIMIT_UNIT, 1);
    return u32(NFTNL_EXPR_LIMIT_BURST, rate.burst).u32(NFTNL_EXPR_LIMIT_TYPE, NFT_LIMIT_PKTS);
  }
  /// Takes ownership of `inner`.
  expression_editor& nested(std::uint16_t id, nftnl_expr* inner) { return raw(id, inner, 0); }

private:
  expression_editor& raw(std::uint16_t id, const void* data, std::size_t size) {
    if (nftnl_expr_set(edited_, id, data, static_cast<std::uint32_t>(size)) < 0) throw std::bad_alloc();
    return *this;
  }

  nftnl_expr* edited_;
};

/// Registers have 32 bits, and a longer value fills several.
constexpr std::uint32_t first_register = NFT_REG32_00;
std::uint32_t registers_for(data_type type) { return (info_of(type).size + 3) / 4; }

class rule_compiler {
public:
  rule_compiler(nftnl_rule* rule, table_family family, const anonymous_set_maker& make_set)
      : rule_(rule), family_(family), make_set_(make_set) {}

  void operator()(const match& test) {
    const auto type = test.left.type();
    require_headers({test.left});
    load({test.left});
    if (test.mask != all_bits) mask(to_bytes(type, test.mask));
    if (info_of(type).is_host_order && has_proper_range(test)) sort_bytes();
    if (test.ranges.size() == 1) return compare(test, test.ranges.front());
    const auto id = make_set_(test);
    look_up(anonymous_set_name)
        .u32(NFTNL_EXPR_LOOKUP_SET_ID, id)
        .u32(NFTNL_EXPR_LOOKUP_FLAGS, test.negated ? NFT_LOOKUP_F_INV : 0);
  }

  void operator()(const lookup& test) {
    require_headers(test.key);
    load(test.key);
    look_up(test.set).u32(NFTNL_EXPR_LOOKUP_FLAGS, test.negated ? NFT_LOOKUP_F_INV : 0);
  }

  void operator()(const verdict& result) {
    auto immediate = add("immediate");
    immediate.u32(NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT).sized(NFTNL_EXPR_IMM_VERDICT, verdict_code(result.kind));
    if (!result.chain.empty()) immediate.name(NFTNL_EXPR_IMM_CHAIN, result.chain);
  }

  void operator()(const verdict_map& from) {
    require_headers(from.key);
    load(from.key);
    look_up(from.map).u32(NFTNL_EXPR_LOOKUP_DREG, NFT_REG_VERDICT);
  }

  void operator()(const change_mark& mark) {
    load({field::mark});
    mask(to_bytes(data_type::mark, mark.inverts ? ~0U : ~mark.bits), to_bytes(data_type::mark, mark.bits));
    add("meta").u32(NFTNL_EXPR_META_KEY, NFT_META_MARK).u32(NFTNL_EXPR_META_SREG, first_register);
  }

  void operator()(const source_nat& nat) {
    constexpr std::uint32_t fully_random = 0x10;
    auto masquerade = add("masq");
    if (nat.is_fully_random) masquerade.u32(NFTNL_EXPR_MASQ_FLAGS, fully_random);
  }

  void operator()(const destination_nat& nat) {
    const auto port_register = first_register + registers_for(info_of(daddr(nat.family)).type);
    require_headers(nat.key);
    load(nat.key);
    look_up(nat.map).u32(NFTNL_EXPR_LOOKUP_DREG, first_register);
    if (!nat.port_map.empty()) {
      load(nat.key, port_register);
      look_up(nat.port_map, port_register).u32(NFTNL_EXPR_LOOKUP_DREG, port_register);
    }
    add("nat")
        .u32(NFTNL_EXPR_NAT_TYPE, NFT_NAT_DNAT)
        .u32(NFTNL_EXPR_NAT_FAMILY, nfproto_of(nat.family))
        .u32(NFTNL_EXPR_NAT_REG_ADDR_MIN, first_register)
        .u32(NFTNL_EXPR_NAT_REG_PROTO_MIN, port_register);
  }

  void operator()(const reject& response) {
    constexpr std::uint8_t icmp_port_unreachable = 3, icmpv6_port_unreachable = 4;
    const auto respond = [this](std::uint32_t type, std::uint8_t code) {
      add("reject").u32(NFTNL_EXPR_REJECT_TYPE, type).sized(NFTNL_EXPR_REJECT_CODE, code);
    };
    if (response.with_reset) return respond(NFT_REJECT_TCP_RST, 0);
    if (family_ == table_family::inet) return respond(NFT_REJECT_ICMPX_UNREACH, NFT_REJECT_ICMPX_PORT_UNREACH);
    respond(NFT_REJECT_ICMP_UNREACH, family_ == table_family::ip ? icmp_port_unreachable : icmpv6_port_unreachable);
  }

  void operator()(const rate_limit& rate) { add("limit").limit(rate); }

  void operator()(const update_set& update) {
    require_headers(update.key);
    require_headers(update.data);
    const auto data_register = load(update.key);
    load(update.data, data_register);
    auto dynset = add("dynset");
    dynset.u32(NFTNL_EXPR_DYNSET_OP, NFT_DYNSET_OP_UPDATE).u32(NFTNL_EXPR_DYNSET_SREG_KEY, first_register);
    dynset.name(NFTNL_EXPR_DYNSET_SET_NAME, update.set);
    if (!update.data.empty()) dynset.u32(NFTNL_EXPR_DYNSET_SREG_DATA, data_register);
    if (update.timeout.count() != 0) dynset.sized<std::int64_t>(NFTNL_EXPR_DYNSET_TIMEOUT, update.timeout.count());
    if (!update.limit) return;
    auto* limit = allocated(nftnl_expr_alloc("limit"));
    dynset.nested(NFTNL_EXPR_DYNSET_EXPR, limit);
    expression_editor(limit).limit(*update.limit);
  }

  void operator()(const log_packet& log) {
    add("log").name(NFTNL_EXPR_LOG_PREFIX, log.prefix).sized(NFTNL_EXPR_LOG_GROUP, log.group);
  }

  void operator()(const counter& /*unused*/) { add("counter"); }

private:
  expression_editor add(const char* name) {
    auto* expression = allocated(nftnl_expr_alloc(name));
    nftnl_rule_add_expr(rule_, expression);
    return expression_editor(expression);
  }

  expression_editor look_up(const std::string& set, std::uint32_t key_register = first_register) {
    return add("lookup").name(NFTNL_EXPR_LOOKUP_SET, set).u32(NFTNL_EXPR_LOOKUP_SREG, key_register);
  }

  void mask(const std::string& bits, std::string inverted = {}) {
    inverted.resize(bits.size());
    add("bitwise")
        .u32(NFTNL_EXPR_BITWISE_SREG, first_register)
        .u32(NFTNL_EXPR_BITWISE_DREG, first_register)
        .u32(NFTNL_EXPR_BITWISE_LEN, static_cast<std::uint32_t>(bits.size()))
        .bytes(NFTNL_EXPR_BITWISE_MASK, bits)
        .bytes(NFTNL_EXPR_BITWISE_XOR, inverted);
  }

  void sort_bytes() {
    add("byteorder")
        .u32(NFTNL_EXPR_BYTEORDER_SREG, first_register)
        .u32(NFTNL_EXPR_BYTEORDER_DREG, first_register)
        .u32(NFTNL_EXPR_BYTEORDER_OP, NFT_BYTEORDER_HTON)
        .u32(NFTNL_EXPR_BYTEORDER_LEN, 4)
        .u32(NFTNL_EXPR_BYTEORDER_SIZE, 4);
  }

  void compare_bytes(std::uint32_t operation, std::string_view bytes) {
    add("cmp")
        .u32(NFTNL_EXPR_CMP_SREG, first_register)
        .u32(NFTNL_EXPR_CMP_OP, operation)
        .bytes(NFTNL_EXPR_CMP_DATA, bytes);
  }

  void compare(const match& test, const interval& range) {
    const auto type = test.left.type();
    const bool is_point = range.first == range.last;
    auto first = to_bytes(type, range.first, !is_point);
    const bool is_address = type == data_type::ipv4_addr || type == data_type::ipv6_addr;
    if (is_point) {
      if (!test.negated && test.left.id == field::l4proto) l4proto_ = range.first;
      if (!test.negated && test.left.id == field::nfproto) nfproto_ = range.first;
    } else if (type == data_type::ifname) {
      first.resize(std::min(first.size(), first.find('\0'))); // A wildcard compares only the start of the name.
    } else if (is_address && range.is_prefix()) {
      mask(to_bytes(type, ~(range.last - range.first)));
    } else {
      add("range")
          .u32(NFTNL_EXPR_RANGE_SREG, first_register)
          .u32(NFTNL_EXPR_RANGE_OP, test.negated ? NFT_RANGE_NEQ : NFT_RANGE_EQ)
          .bytes(NFTNL_EXPR_RANGE_FROM_DATA, first)
          .bytes(NFTNL_EXPR_RANGE_TO_DATA, to_bytes(type, range.last, true));
      return;
    }
    compare_bytes(test.negated ? NFT_CMP_NEQ : NFT_CMP_EQ, first);
  }

  void load_meta(std::uint32_t key, std::uint32_t target) {
    add("meta").u32(NFTNL_EXPR_META_KEY, key).u32(NFTNL_EXPR_META_DREG, target);
  }

  /// Tests a protocol, unless the rule has already done so.
  void require_protocol(std::uint32_t key, uint128& tested, std::uint8_t wanted) {
    if (std::exchange(tested, wanted) == wanted) return;
    load_meta(key, first_register);
    compare_bytes(NFT_CMP_EQ, to_bytes(data_type::inet_proto, wanted));
  }

  /// The kernel reads a header by offset, whichever protocol the packet has.
  void require_headers(const operands& key) {
    for (const auto& each : key) {
      const auto& info = info_of(each.id);
      if (info.source == field_source::link) {
        constexpr std::uint16_t ethernet = 1;
        load_meta(NFT_META_IIFTYPE, first_register);
        add("cmp")
            .u32(NFTNL_EXPR_CMP_SREG, first_register)
            .u32(NFTNL_EXPR_CMP_OP, NFT_CMP_EQ)
            .sized(NFTNL_EXPR_CMP_DATA, ethernet);
      }
      if (family_ == table_family::inet && (info.source == field_source::network || info.protocol == proto_icmpv6))
        require_protocol(NFT_META_NFPROTO, nfproto_,
                         nfproto_of(info.type == data_type::ipv4_addr ? ip_family::ipv4 : ip_family::ipv6));
      if (info.protocol != 0) require_protocol(NFT_META_L4PROTO, l4proto_, info.protocol);
    }
  }

  void load_header(std::uint32_t base, const field_info& info, std::uint32_t target) {
    add("payload")
        .u32(NFTNL_EXPR_PAYLOAD_BASE, base)
        .u32(NFTNL_EXPR_PAYLOAD_OFFSET, info.key)
        .u32(NFTNL_EXPR_PAYLOAD_LEN, info_of(info.type).size)
        .u32(NFTNL_EXPR_PAYLOAD_DREG, target);
  }

  void load_operand(const operand& one, std::uint32_t target) {
    const auto& info = info_of(one.id);
    const auto conntrack = [&] { return add("ct").u32(NFTNL_EXPR_CT_KEY, info.key).u32(NFTNL_EXPR_CT_DREG, target); };
    switch (info.source) {
    case field_source::link:
      return load_header(NFT_PAYLOAD_LL_HEADER, info, target);
    case field_source::network:
      return load_header(NFT_PAYLOAD_NETWORK_HEADER, info, target);
    case field_source::transport:
      return load_header(NFT_PAYLOAD_TRANSPORT_HEADER, info, target);
    case field_source::meta:
      return load_meta(info.key, target);
    case field_source::conntrack:
      conntrack();
      return;
    case field_source::original:
      conntrack().sized<std::uint8_t>(NFTNL_EXPR_CT_DIR, 0);
      return;
    case field_source::route:
      add("fib")
          .u32(NFTNL_EXPR_FIB_FLAGS, info.key)
          .u32(NFTNL_EXPR_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE)
          .u32(NFTNL_EXPR_FIB_DREG, target);
      return;
    case field_source::random:
      add("numgen")
          .u32(NFTNL_EXPR_NG_TYPE, NFT_NG_RANDOM)
          .u32(NFTNL_EXPR_NG_MODULUS, one.modulus)
          .u32(NFTNL_EXPR_NG_OFFSET, one.offset)
          .u32(NFTNL_EXPR_NG_DREG, target);
      return;
    }
  }

  /// Returns the next free register.
  std::uint32_t load(const operands& key, std::uint32_t target = first_register) {
    for (const auto& each : key) {
      load_operand(each, target);
      target += registers_for(each.type());
    }
    return target;
  }

  nftnl_rule* rule_;
  table_family family_;
  const anonymous_set_maker& make_set_;
  uint128 nfproto_ = 0, l4proto_ = 0; ///< The protocols that the rule has tested for
};

} // namespace

bool has_proper_range(const match& test) {
  return std::ranges::any_of(test.ranges, [](const interval& each) { return each.first != each.last; });
}

int verdict_code(verdict_kind kind) {
  constexpr int drop = 0, accept = 1;
  constexpr std::array<int, 5> codes{accept, drop, NFT_JUMP, NFT_GOTO, NFT_RETURN};
  return codes.at(static_cast<std::size_t>(kind));
}

void add_expressions(nftnl_rule* rule, table_family family, const statements& body,
                     const anonymous_set_maker& make_set) {
  rule_compiler compiler(rule, family, make_set);
  for (const auto& each : body)
    std::visit(compiler, each);
}

} // namespace troupe::net::nftables
