#include "net/nftables/annotations.hpp"
#include <libnftnl/udata.h>
#include <stdexcept>

namespace troupe::net::nftables {

namespace {

/// An annotation has one byte for its type and one for its length.
std::string annotation(std::size_t type, std::string_view content) {
  return std::string{static_cast<char>(type), static_cast<char>(content.size())}.append(content);
}

std::string number_annotation(std::size_t type, std::uint32_t number) {
  return annotation(type, to_bytes(data_type::integer, number));
}

std::string expression_annotation(std::uint32_t kind, std::string_view details) {
  return number_annotation(NFTNL_UDATA_SET_TYPEOF_EXPR, kind) + annotation(NFTNL_UDATA_SET_TYPEOF_DATA, details);
}

/// The numbers identify expressions, protocols and header fields in the stable format of `nft`.
std::string operand_annotation(const operand& one) {
  constexpr std::uint32_t payload = 7, numgen = 23, random = 1;
  const auto header_field = [](std::uint32_t protocol, std::uint32_t position) {
    return expression_annotation(payload, number_annotation(0, protocol) + number_annotation(1, position));
  };
  switch (one.id) {
  case field::ip_daddr:
    return header_field(12, 12);
  case field::ip6_daddr:
    return header_field(13, 9);
  case field::tcp_dport:
    return header_field(8, 2);
  case field::udp_dport:
    return header_field(6, 2);
  case field::random:
    return expression_annotation(numgen, number_annotation(0, random) + number_annotation(1, one.modulus) +
                                             number_annotation(2, one.offset));
  default:
    throw std::invalid_argument("nftables: typeof does not support " + std::string(info_of(one.id).name));
  }
}

std::string typeof_annotation(const operands& key) {
  constexpr std::uint32_t concatenation = 13;
  std::string parts;
  for (std::size_t i = 0; i < key.size(); ++i)
    parts += annotation(i, operand_annotation(key[i]));
  return expression_annotation(concatenation, parts);
}

std::uint32_t byte_order_of(const operands& key) {
  constexpr std::uint32_t mixed = 0, host = 1, network = 2;
  if (key.size() != 1) return mixed;
  const auto type = key.front().type();
  return info_of(type).is_host_order || type == data_type::ifname ? host : network;
}

} // namespace

std::string set_annotations(const add_set& set) {
  auto out = number_annotation(NFTNL_UDATA_SET_KEYBYTEORDER, byte_order_of(set.key));
  if (!set.data.empty()) out += number_annotation(NFTNL_UDATA_SET_DATABYTEORDER, byte_order_of(set.data));
  // Without these, the output of `nft list ruleset` would not load again, and people save their firewall that way.
  if (set.needs_typeof())
    out += annotation(NFTNL_UDATA_SET_KEY_TYPEOF, typeof_annotation(set.key)) +
           annotation(NFTNL_UDATA_SET_DATA_TYPEOF, typeof_annotation(set.data));
  return out;
}

std::string comment_annotation(const std::string& comment) {
  return annotation(NFTNL_UDATA_RULE_COMMENT, {comment.c_str(), comment.size() + 1});
}

std::string_view comment_in(std::string_view annotations) {
  while (annotations.size() >= 2) {
    const auto content = annotations.substr(2, static_cast<unsigned char>(annotations[1]));
    if (annotations[0] == NFTNL_UDATA_RULE_COMMENT) return content.substr(0, content.find('\0'));
    annotations.remove_prefix(2 + content.size());
  }
  return {};
}

} // namespace troupe::net::nftables
