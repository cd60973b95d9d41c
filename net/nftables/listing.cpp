#include "net/nftables/listing.hpp"
#include "net/netlink/request.hpp"
#include "net/nftables/expressions.hpp"
#include "net/nftables/syntax.hpp"
#include <arpa/inet.h>
#include <limits>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

namespace troupe::net::nftables {

namespace {

class listing_request {
public:
  listing_request(std::uint16_t type, std::optional<table_family> family, int flags = NLM_F_DUMP)
      : message_(static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | type), flags) {
    if (family) message_.body->nfgen_family = static_cast<std::uint8_t>(*family);
  }

  listing_request& with(std::uint16_t attribute, const std::string& name) {
    if (!name.empty()) mnl_attr_put_strz(message_.header, attribute, name.c_str());
    return *this;
  }

  /// `each` returns false to stop.
  error_or<> run(std::string_view subject, const std::function<void()>& restart,
                 const std::function<bool(const nlmsghdr*)>& each) const {
    int result = EINTR;
    for (int attempts = 10; result == EINTR && attempts > 0; --attempts) {
      restart();
      bool is_enough = false;
      const auto read = [&](const nlmsghdr* answer) { is_enough = is_enough || !each(answer); };
      result = netlink::exchange(message_.header, read, NETLINK_NETFILTER, &is_enough);
    }
    if (result == 0 || result == ENOENT) return {};
    return netlink::failure(fmt::format("read {}", subject), result);
  }

private:
  netlink::request<nfgenmsg> message_;
};

std::string subject_of(const table_id& table) { return "the nftables table " + to_text(table); }

stored_element stored_element_of(nftnl_set_elem* one) {
  const auto time = [one](std::uint16_t id) {
    return std::chrono::milliseconds(nftnl_set_elem_is_set(one, id) ? nftnl_set_elem_get_u64(one, id) : 0);
  };
  stored_element out{.key = std::string(attribute_bytes(nftnl_set_elem_get, one, NFTNL_SET_ELEM_KEY)),
                     .data = std::string(attribute_bytes(nftnl_set_elem_get, one, NFTNL_SET_ELEM_DATA)),
                     .last_key = std::string(attribute_bytes(nftnl_set_elem_get, one, NFTNL_SET_ELEM_KEY_END)),
                     .timeout = time(NFTNL_SET_ELEM_TIMEOUT),
                     .expires = time(NFTNL_SET_ELEM_EXPIRATION)};
  if (nftnl_set_elem_is_set(one, NFTNL_SET_ELEM_VERDICT))
    out.result = verdict_from(nftnl_set_elem_get_u32(one, NFTNL_SET_ELEM_VERDICT),
                              nftnl_set_elem_get_str(one, NFTNL_SET_ELEM_CHAIN));
  out.ends_interval = nftnl_set_elem_is_set(one, NFTNL_SET_ELEM_FLAGS) &&
                      (nftnl_set_elem_get_u32(one, NFTNL_SET_ELEM_FLAGS) & NFT_SET_ELEM_INTERVAL_END) != 0;
  return out;
}

values split_concatenation(std::string_view bytes, const operands& parts) {
  values out;
  for (const auto& each : parts) {
    out.push_back({each.type(), from_bytes(each.type(), bytes)});
    const std::size_t registers = (info_of(each.type()).size + 3) / 4;
    bytes.remove_prefix(std::min(bytes.size(), 4 * registers));
  }
  return out;
}

} // namespace

std::optional<verdict> verdict_from(std::uint32_t code, const char* chain) {
  using enum verdict_kind;
  for (const auto kind : {accept, drop, jump, go_to, leave})
    if (static_cast<std::uint32_t>(verdict_code(kind)) == code) return verdict{kind, chain == nullptr ? "" : chain};
  return std::nullopt;
}

error_or<std::vector<table_id>> list_tables() {
  std::vector<table_id> out;
  const auto read = [&](const nlmsghdr* message) {
    const auto table = owner_of(nftnl_table_alloc());
    if (nftnl_table_nlmsg_parse(message, table.get()) < 0) return true;
    const auto family = nftnl_table_get_u32(table.get(), NFTNL_TABLE_FAMILY);
    for (const auto known : {table_family::inet, table_family::ip, table_family::ip6})
      if (family == static_cast<std::uint32_t>(known))
        out.push_back({known, nftnl_table_get_str(table.get(), NFTNL_TABLE_NAME)});
    return true;
  };
  return listing_request(NFT_MSG_GETTABLE, {})
      .run(
          "the nftables tables", [&] { out.clear(); }, read)
      .map([&] { return std::move(out); });
}

error_or<table_status> status_of(const table_id& table) {
  table_status out;
  const auto read = [&](const nlmsghdr* message) {
    const auto found = owner_of(nftnl_table_alloc());
    if (nftnl_table_nlmsg_parse(message, found.get()) == 0)
      out = {nftnl_table_get_u64(found.get(), NFTNL_TABLE_HANDLE),
             (nftnl_table_get_u32(found.get(), NFTNL_TABLE_FLAGS) & NFT_TABLE_F_DORMANT) != 0};
    return true;
  };
  return listing_request(NFT_MSG_GETTABLE, table.family, NLM_F_ACK)
      .with(NFTA_TABLE_NAME, table.name)
      .run(
          subject_of(table), [] {}, read)
      .map([&] { return out; });
}

error_or<std::vector<listed_chain>> list_chains(const table_id& table) {
  std::vector<listed_chain> out;
  const auto read = [&](const nlmsghdr* message) {
    const auto owner = owner_of(nftnl_chain_alloc());
    const auto* chain = owner.get();
    if (nftnl_chain_nlmsg_parse(message, owner.get()) < 0) return true;
    if (table.name != nftnl_chain_get_str(chain, NFTNL_CHAIN_TABLE)) return true;
    auto& added = out.emplace_back(listed_chain{nftnl_chain_get_str(chain, NFTNL_CHAIN_NAME)});
    if (!nftnl_chain_is_set(chain, NFTNL_CHAIN_HOOKNUM)) return true;
    added.base = {static_cast<hook>(nftnl_chain_get_u32(chain, NFTNL_CHAIN_HOOKNUM)),
                  nftnl_chain_get_s32(chain, NFTNL_CHAIN_PRIO),
                  std::string_view(nftnl_chain_get_str(chain, NFTNL_CHAIN_TYPE)) == "nat"};
    added.drops = verdict_from(nftnl_chain_get_u32(chain, NFTNL_CHAIN_POLICY), nullptr) == verdict::drop();
    return true;
  };
  return listing_request(NFT_MSG_GETCHAIN, table.family)
      .run(
          subject_of(table), [&] { out.clear(); }, read)
      .map([&] { return std::move(out); });
}

error_or<> for_rules(const table_id& table, const std::string& chain, const std::function<void()>& restart,
                     const std::function<bool(nftnl_rule*)>& each) {
  return listing_request(NFT_MSG_GETRULE, table.family)
      .with(NFTA_RULE_TABLE, table.name)
      .with(NFTA_RULE_CHAIN, chain)
      .run(subject_of(table), restart, [&](const nlmsghdr* message) {
        // Parsing stops at an expression that libnftnl does not know, and the caller gets the rule up to there.
        const auto rule = owner_of(nftnl_rule_alloc());
        nftnl_rule_nlmsg_parse(message, rule.get());
        return !nftnl_rule_is_set(rule.get(), NFTNL_RULE_CHAIN) || each(rule.get());
      });
}

error_or<std::map<std::string, std::size_t>> count_rules_by_chain(const table_id& table) {
  std::map<std::string, std::size_t> out;
  const auto count = [&](nftnl_rule* rule) {
    ++out[nftnl_rule_get_str(rule, NFTNL_RULE_CHAIN)];
    return true;
  };
  return for_rules(table, "", [&] { out.clear(); }, count).map([&] { return std::move(out); });
}

error_or<std::size_t> count_rules(const table_id& table) {
  return count_rules_by_chain(table).map([](const auto& chains) {
    std::size_t sum = 0;
    for (const auto& each : chains)
      sum += each.second;
    return sum;
  });
}

error_or<std::uint64_t> count_packets(const table_id& table) {
  std::uint64_t sum = 0;
  const auto count = [&](nftnl_rule* rule) {
    for_expressions(rule, [&](std::string_view name, const nftnl_expr* expression) {
      if (name == "counter") sum += nftnl_expr_get_u64(expression, NFTNL_EXPR_CTR_PACKETS);
    });
    return true;
  };
  return for_rules(table, "", [&] { sum = 0; }, count).map([&] { return sum; });
}

error_or<stored_set> read_set(const table_id& table, const std::string& name, std::size_t elements_max) {
  stored_set out;
  const auto read_flags = [&](const nlmsghdr* message) {
    netlink::for_attributes(message, sizeof(nfgenmsg), [&](const nlattr* each) {
      if (mnl_attr_get_type(each) == NFTA_SET_KEY_LEN) out.key_size = ntohl(mnl_attr_get_u32(each));
      if (mnl_attr_get_type(each) == NFTA_SET_FLAGS)
        out.has_intervals = (ntohl(mnl_attr_get_u32(each)) & NFT_SET_INTERVAL) != 0;
    });
    return true;
  };
  const auto read_elements = [&](const nlmsghdr* message) {
    const auto set = owner_of(nftnl_set_alloc());
    const bool is_complete = nftnl_set_elems_nlmsg_parse(message, set.get()) >= 0;
    const std::unique_ptr<nftnl_set_elems_iter, void (*)(nftnl_set_elems_iter*)> iterator(
        allocated(nftnl_set_elems_iter_create(set.get())), nftnl_set_elems_iter_destroy);
    while (auto* each = nftnl_set_elems_iter_next(iterator.get()))
      out.elements.push_back(stored_element_of(each));
    out.is_truncated = !is_complete || out.elements.size() > elements_max;
    return !out.is_truncated;
  };
  auto done = listing_request(NFT_MSG_GETSET, table.family, NLM_F_ACK)
                  .with(NFTA_SET_TABLE, table.name)
                  .with(NFTA_SET_NAME, name)
                  .run(subject_of(table), [] {}, read_flags);
  if (done)
    done = listing_request(NFT_MSG_GETSETELEM, table.family)
               .with(NFTA_SET_ELEM_LIST_TABLE, table.name)
               .with(NFTA_SET_ELEM_LIST_SET, name)
               .run(subject_of(table), [&] { out.elements.clear(); }, read_elements);
  return done.map([&] { return std::move(out); });
}

error_or<std::vector<element>> list_elements(const table_id& table, const add_set& set) {
  // The kernel limits the size of the dynamic sets that this reads.
  return read_set(table, set.name, std::numeric_limits<std::size_t>::max()).map([&](const stored_set& stored) {
    std::vector<element> out;
    out.reserve(stored.elements.size());
    for (const auto& each : stored.elements)
      out.push_back({.key = split_concatenation(each.key, set.key),
                     .data = split_concatenation(each.data, set.data),
                     .result = each.result,
                     .timeout = each.timeout,
                     .expires = each.expires});
    return out;
  });
}

} // namespace troupe::net::nftables
