#include "net/nftables/batch.hpp"
#include "net/nftables/annotations.hpp"
#include "net/nftables/expressions.hpp"
#include <libmnl/libmnl.h>
#include <libnftnl/common.h>
#include <linux/netfilter/nf_tables.h>
#include <span>

namespace troupe::net::nftables {

namespace {

/// The length of a netlink attribute has 16 bits. An element with the longest chain name has less than 500 bytes.
constexpr std::size_t elements_per_message = 128, message_bytes_max = 1 << 17;

std::uint32_t size_of(std::string_view bytes) { return static_cast<std::uint32_t>(bytes.size()); }

/// Each part of a concatenation fills whole registers.
std::string concatenated(const values& parts, bool sortable = false) {
  std::string out;
  for (const auto& each : parts) {
    out += to_bytes(each.type, each.number, sortable);
    if (parts.size() > 1) out.resize((out.size() + 3) / 4 * 4);
  }
  return out;
}

struct key_layout {
  std::uint32_t type = 0, size = 0;
  std::string part_sizes;
};

key_layout layout_of(const operands& key) {
  constexpr int type_bits = 6;
  key_layout out;
  values zeros;
  for (const auto& each : key) {
    out.type = out.type << type_bits | info_of(each.type()).id;
    out.part_sizes += static_cast<char>(info_of(each.type()).size);
    zeros.push_back({each.type()});
  }
  out.size = size_of(concatenated(zeros));
  return out;
}

nftnl_set_elem* add_key(nftnl_set* set, std::string_view key) {
  auto* added = allocated(nftnl_set_elem_alloc());
  nftnl_set_elem_add(set, added);
  nftnl_set_elem_set(added, NFTNL_SET_ELEM_KEY, key.data(), size_of(key));
  return added;
}

void add_content(nftnl_set_elem* to, const element& one) {
  if (const auto data = concatenated(one.data); !data.empty())
    nftnl_set_elem_set(to, NFTNL_SET_ELEM_DATA, data.data(), size_of(data));
  if (one.result) {
    nftnl_set_elem_set_u32(to, NFTNL_SET_ELEM_VERDICT, static_cast<std::uint32_t>(verdict_code(one.result->kind)));
    if (!one.result->chain.empty()) nftnl_set_elem_set_str(to, NFTNL_SET_ELEM_CHAIN, one.result->chain.c_str());
  }
  if (one.timeout.count() > 0)
    nftnl_set_elem_set_u64(to, NFTNL_SET_ELEM_TIMEOUT, static_cast<std::uint64_t>(one.timeout.count()));
  if (one.expires.count() > 0)
    nftnl_set_elem_set_u64(to, NFTNL_SET_ELEM_EXPIRATION, static_cast<std::uint64_t>(one.expires.count()));
}

/// The kernel stores a range of one field as two elements: its first value, and the value after its last.
void add_element(nftnl_set* set, const element& one, bool with_content) {
  auto* added = add_key(set, concatenated(one.key, !one.last.empty()));
  if (with_content) add_content(added, one);
  if (one.last.size() > 1) {
    const auto last = concatenated(one.last, true);
    nftnl_set_elem_set(added, NFTNL_SET_ELEM_KEY_END, last.data(), size_of(last));
  } else if (!one.last.empty() && one.last[0].number != info_of(one.last[0].type).max()) {
    auto* end = add_key(set, to_bytes(one.last[0].type, one.last[0].number + 1, true));
    nftnl_set_elem_set_u32(end, NFTNL_SET_ELEM_FLAGS, NFT_SET_ELEM_INTERVAL_END);
  }
}

class batch_encoder {
public:
  std::string encode(const transaction& changes) {
    append(nftnl_batch_begin(buffer_.data(), sequence_));
    for (const auto& each : changes.commands) {
      ++sequence_;
      table_ = &each.table;
      std::visit(*this, each.change);
    }
    append(nftnl_batch_end(buffer_.data(), ++sequence_));
    return std::move(batch_);
  }

  void operator()(const add_table& /*unused*/) { send_table(NFT_MSG_NEWTABLE, NLM_F_CREATE); }
  void operator()(const delete_table& /*unused*/) { send_table(NFT_MSG_DELTABLE, 0); }

  void operator()(const add_chain& added) {
    const auto chain = chain_named(added.name);
    if (const auto& base = added.base) {
      nftnl_chain_set_str(chain.get(), NFTNL_CHAIN_TYPE, base->is_nat ? "nat" : "filter");
      nftnl_chain_set_u32(chain.get(), NFTNL_CHAIN_HOOKNUM, static_cast<std::uint32_t>(base->at));
      nftnl_chain_set_s32(chain.get(), NFTNL_CHAIN_PRIO, base->priority);
    }
    send(NFT_MSG_NEWCHAIN, NLM_F_CREATE, nftnl_chain_nlmsg_build_payload, chain.get());
  }
  void operator()(const flush_chain& flushed) {
    send(NFT_MSG_DELRULE, 0, nftnl_rule_nlmsg_build_payload, rule_in(flushed.name).get());
  }
  void operator()(const delete_chain& deleted) {
    send(NFT_MSG_DELCHAIN, 0, nftnl_chain_nlmsg_build_payload, chain_named(deleted.name).get());
  }

  void operator()(const add_set& added) { send_set(added, 0); }
  void operator()(const delete_set& deleted) {
    send(NFT_MSG_DELSET, 0, nftnl_set_nlmsg_build_payload, set_named(deleted.name).get());
  }
  void operator()(const add_elements& added) { send_elements(NFT_MSG_NEWSETELEM, added.set, added.elements); }
  void operator()(const delete_elements& deleted) { send_elements(NFT_MSG_DELSETELEM, deleted.set, deleted.elements); }

  void operator()(const add_rule& added) {
    const auto rule = rule_in(added.chain);
    add_expressions(rule.get(), table_->family, added.body, [this](const match& test) { return send_ranges(test); });
    if (const auto comment = comment_annotation(added.comment); !added.comment.empty())
      nftnl_rule_set_data(rule.get(), NFTNL_RULE_USERDATA, comment.data(), size_of(comment));
    if (const auto handle = added.before.value_or(0); handle != 0)
      nftnl_rule_set_u64(rule.get(), NFTNL_RULE_POSITION, handle);
    send(NFT_MSG_NEWRULE, added.before ? NLM_F_CREATE : NLM_F_CREATE | NLM_F_APPEND, nftnl_rule_nlmsg_build_payload,
         rule.get());
  }
  void operator()(const delete_rule& deleted) {
    const auto rule = rule_in(deleted.chain);
    nftnl_rule_set_u64(rule.get(), NFTNL_RULE_HANDLE, deleted.handle);
    send(NFT_MSG_DELRULE, 0, nftnl_rule_nlmsg_build_payload, rule.get());
  }

private:
  void append(const nlmsghdr* message) { batch_.append(buffer_.data(), message->nlmsg_len); }

  template <class Build, class Object> void send(std::uint16_t type, std::uint16_t flags, Build build, Object* object) {
    auto* message =
        nftnl_nlmsg_build_hdr(buffer_.data(), type, static_cast<std::uint16_t>(table_->family), flags, sequence_);
    build(message, object);
    append(message);
  }

  void send_table(std::uint16_t type, std::uint16_t flags) {
    const auto table = owner_of(nftnl_table_alloc());
    nftnl_table_set_str(table.get(), NFTNL_TABLE_NAME, table_->name.c_str());
    send(type, flags, nftnl_table_nlmsg_build_payload, table.get());
  }

  [[nodiscard]] object_ptr<nftnl_chain> chain_named(const std::string& name) const {
    auto chain = owner_of(nftnl_chain_alloc());
    nftnl_chain_set_str(chain.get(), NFTNL_CHAIN_TABLE, table_->name.c_str());
    nftnl_chain_set_str(chain.get(), NFTNL_CHAIN_NAME, name.c_str());
    return chain;
  }

  [[nodiscard]] object_ptr<nftnl_rule> rule_in(const std::string& chain) const {
    auto rule = owner_of(nftnl_rule_alloc());
    nftnl_rule_set_str(rule.get(), NFTNL_RULE_TABLE, table_->name.c_str());
    nftnl_rule_set_str(rule.get(), NFTNL_RULE_CHAIN, chain.c_str());
    return rule;
  }

  [[nodiscard]] object_ptr<nftnl_set> set_named(const std::string& name) const {
    auto set = owner_of(nftnl_set_alloc());
    nftnl_set_set_str(set.get(), NFTNL_SET_TABLE, table_->name.c_str());
    nftnl_set_set_str(set.get(), NFTNL_SET_NAME, name.c_str());
    if (name == anonymous_set_name) nftnl_set_set_u32(set.get(), NFTNL_SET_ID, last_set_id_);
    return set;
  }

  void send_set(const add_set& added, std::uint32_t flags) {
    const auto set = set_named(added.name);
    const auto number = [&](std::uint16_t id, std::uint32_t content) { nftnl_set_set_u32(set.get(), id, content); };
    const auto key = layout_of(added.key), data = layout_of(added.data);
    number(NFTNL_SET_ID, ++last_set_id_);
    number(NFTNL_SET_KEY_TYPE, key.type);
    number(NFTNL_SET_KEY_LEN, key.size);
    if (added.has_verdicts || !added.data.empty()) {
      flags |= NFT_SET_MAP;
      number(NFTNL_SET_DATA_TYPE, added.has_verdicts ? NFT_DATA_VERDICT : data.type);
      number(NFTNL_SET_DATA_LEN, data.size);
    }
    if (added.has_intervals) flags |= NFT_SET_INTERVAL;
    if (added.has_timeouts) flags |= NFT_SET_TIMEOUT;
    if (added.is_dynamic) flags |= NFT_SET_EVAL;
    if (added.has_intervals && added.key.size() > 1) {
      flags |= NFT_SET_CONCAT;
      nftnl_set_set_data(set.get(), NFTNL_SET_DESC_CONCAT, key.part_sizes.data(), size_of(key.part_sizes));
    }
    number(NFTNL_SET_FLAGS, flags);
    if (added.size != 0) number(NFTNL_SET_DESC_SIZE, added.size);
    if (added.timeout.count() > 0)
      nftnl_set_set_u64(set.get(), NFTNL_SET_TIMEOUT, static_cast<std::uint64_t>(added.timeout.count()));
    const auto annotations = set_annotations(added);
    nftnl_set_set_data(set.get(), NFTNL_SET_USERDATA, annotations.data(), size_of(annotations));
    send(NFT_MSG_NEWSET, NLM_F_CREATE, nftnl_set_nlmsg_build_payload, set.get());
  }

  void send_elements(std::uint16_t type, const std::string& name, std::span<const element> elements) {
    const bool adds = type == NFT_MSG_NEWSETELEM;
    while (!elements.empty()) {
      const auto set = set_named(name);
      const auto count = std::min(elements.size(), elements_per_message);
      for (const auto& each : elements.first(count))
        add_element(set.get(), each, adds);
      send(type, adds ? NLM_F_CREATE : 0, nftnl_set_elems_nlmsg_build_payload, set.get());
      elements = elements.subspan(count);
    }
  }

  std::uint32_t send_ranges(const match& test) {
    const auto type = test.left.type();
    const add_set set{.name = anonymous_set_name, .key = {test.left}, .has_intervals = has_proper_range(test)};
    std::vector<element> elements;
    for (const auto& range : merged(test.ranges))
      elements.push_back(
          {.key = {{type, range.first}}, .last = set.has_intervals ? values{{type, range.last}} : values{}});
    send_set(set, NFT_SET_ANONYMOUS | NFT_SET_CONSTANT);
    send_elements(NFT_MSG_NEWSETELEM, set.name, elements);
    return last_set_id_;
  }

  std::vector<char> buffer_ = std::vector<char>(message_bytes_max);
  std::string batch_;
  const table_id* table_ = nullptr;
  std::uint32_t sequence_ = 0, last_set_id_ = 0;
};

} // namespace

std::string encode_batch(const transaction& changes) { return batch_encoder().encode(changes); }

} // namespace troupe::net::nftables
