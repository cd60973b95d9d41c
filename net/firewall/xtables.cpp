#include "net/firewall/xtables.hpp"
#include <netinet/in.h>
// The kernel's headers must follow those of the C library.
#include <linux/netfilter/xt_addrtype.h>
#include <linux/netfilter/xt_conntrack.h>
#include <linux/netfilter/xt_mark.h>
#include <linux/netfilter/xt_multiport.h>
#include <linux/netfilter/xt_owner.h>
#include <linux/netfilter/xt_pkttype.h>
#include <linux/netfilter/xt_tcpudp.h>

namespace troupe::net::firewall {

namespace {

using nftables::interval;

template <class Structure> Structure structure_in(std::string_view info) {
  Structure out{};
  info.copy(reinterpret_cast<char*>(&out), sizeof out);
  return out;
}

/// `Ports` is xt_tcp or xt_udp, which have the same flags for inversion.
template <class Ports> void read_ports(rule_builder& to, const Ports& ports) {
  const auto require = [&](field port, interval range, unsigned inverted) {
    const bool negated = (ports.invflags & inverted) != 0;
    if (negated || range != interval(0, 0xffff)) to.require(match{port, {range}, negated});
  };
  require(field::sport, {ports.spts[0], ports.spts[1]}, XT_TCP_INV_SRCPT);
  require(field::dport, {ports.dpts[0], ports.dpts[1]}, XT_TCP_INV_DSTPT);
}

void read_tcp(rule_builder& to, const xt_tcp& tcp) {
  read_ports(to, tcp);
  if (tcp.option != 0) to.require_unknown();
  if (tcp.flg_mask != 0)
    to.require(match{field::tcp_flags, {interval(tcp.flg_cmp)}, (tcp.invflags & XT_TCP_INV_FLAGS) != 0, tcp.flg_mask});
}

void read_multiport(rule_builder& to, const xt_multiport_v1& list) {
  if (list.flags == XT_MULTIPORT_EITHER || list.count > XT_MULTI_PORTS) return to.require_unknown();
  match condition{list.flags == XT_MULTIPORT_SOURCE ? field::sport : field::dport, {}, list.invert != 0};
  for (std::size_t i = 0; i < list.count; ++i) {
    const auto first = list.ports[i];
    if (list.pflags[i] != 0 && i + 1 < list.count) ++i;
    condition.ranges.emplace_back(first, list.ports[i]);
  }
  to.require(std::move(condition));
}

void read_conntrack(rule_builder& to, const xt_conntrack_mtinfo3& conntrack) {
  if ((conntrack.match_flags & ~(XT_CONNTRACK_STATE | XT_CONNTRACK_STATE_ALIAS)) != 0) to.require_unknown();
  if ((conntrack.match_flags & XT_CONNTRACK_STATE) != 0)
    to.require_states(conntrack.state_mask, (conntrack.invert_flags & XT_CONNTRACK_STATE) != 0);
}

void read_address_types(rule_builder& to, const xt_addrtype_info_v1& types) {
  to.require_address_types(field::saddr_type, types.source, (types.flags & XT_ADDRTYPE_INVERT_SOURCE) != 0);
  to.require_address_types(field::daddr_type, types.dest, (types.flags & XT_ADDRTYPE_INVERT_DEST) != 0);
}

void read_owner(rule_builder& to, const xt_owner_match_info& owner) {
  const auto require = [&](unsigned flag, interval range) {
    if ((owner.match & flag) != 0) to.require(match{field::user, {range}, (owner.invert & flag) != 0});
  };
  require(XT_OWNER_UID, {owner.uid_min, owner.uid_max});
  require(XT_OWNER_GID, {owner.gid_min, owner.gid_max});
  if ((owner.match & XT_OWNER_SOCKET) != 0) to.require_unknown();
}

void read_mark(rule_builder& to, const xt_mark_mtinfo1& mark) {
  to.require(match{field::mark, {interval(mark.mark)}, mark.invert != 0, mark.mask});
}

/// The structures of icmp and icmp6 have the type, two codes and the flag for inversion.
void read_icmp(rule_builder& to, const std::array<std::uint8_t, 4>& icmp) {
  constexpr std::uint8_t any_type = 0xff;
  if (icmp[0] != any_type) to.require_icmp_type(icmp[0], icmp[3] != 0);
}

} // namespace

void read_xtables_match(rule_builder& to, std::string_view name, std::uint32_t revision, std::string_view info) {
  if (name == "limit") return;
  if (name == "comment") return to.set_comment(info.substr(0, info.find('\0')));
  if (name == "rt") return to.require(false); // ufw drops an obsolete IPv6 routing header.
  if (name == "tcp") return read_tcp(to, structure_in<xt_tcp>(info));
  if (name == "udp") return read_ports(to, structure_in<xt_udp>(info));
  if (name == "icmp" || name == "icmp6") return read_icmp(to, structure_in<std::array<std::uint8_t, 4>>(info));
  if (name == "multiport" && revision == 1) return read_multiport(to, structure_in<xt_multiport_v1>(info));
  if (name == "conntrack" && revision >= 2) return read_conntrack(to, structure_in<xt_conntrack_mtinfo3>(info));
  if (name == "addrtype" && revision == 1) return read_address_types(to, structure_in<xt_addrtype_info_v1>(info));
  if (name == "owner" && revision == 1) return read_owner(to, structure_in<xt_owner_match_info>(info));
  if (name == "mark" && revision == 1) return read_mark(to, structure_in<xt_mark_mtinfo1>(info));
  if (name != "pkttype") return to.require_unknown();
  const auto kind = structure_in<xt_pkttype_info>(info);
  to.require((kind.pkttype == 0) != (kind.invert != 0));
}

} // namespace troupe::net::firewall
