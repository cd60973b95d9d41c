#include "net/netlink/route.hpp"
#include "net/netlink/request.hpp"
#include <fmt/format.h>
#include <linux/rtnetlink.h>

namespace troupe::net::netlink {

namespace {

std::string destination_of(const route& r) { return fmt::format("{}/{}", r.to.to_string(), r.bits); }

void describe(request<rtmsg>& m, const route& r) {
  m.body->rtm_family = socket_family(r.to);
  m.body->rtm_dst_len = static_cast<std::uint8_t>(r.bits);
  m.body->rtm_table = RT_TABLE_MAIN;
  m.body->rtm_protocol = r.protocol;
  m.body->rtm_type = r.unreachable ? RTN_UNREACHABLE : RTN_UNICAST;
  m.body->rtm_scope = !r.via.unspecified() || r.unreachable ? RT_SCOPE_UNIVERSE : RT_SCOPE_LINK;
  put_address(m.header, RTA_DST, r.to);
  if (r.index != 0) mnl_attr_put_u32(m.header, RTA_OIF, r.index);
  if (r.metric != 0) mnl_attr_put_u32(m.header, RTA_PRIORITY, r.metric);
}

void read_attribute(const nlattr* a, route& out, std::uint32_t& table) {
  switch (mnl_attr_get_type(a)) {
    case RTA_TABLE: table = mnl_attr_get_u32(a); break;
    case RTA_DST: out.to = address_in(a); break;
    case RTA_GATEWAY: out.via = address_in(a); break;
    case RTA_OIF: out.index = mnl_attr_get_u32(a); break;
    case RTA_PREFSRC: out.source = address_in(a); break;
    case RTA_PRIORITY: out.metric = mnl_attr_get_u32(a); break;
    case RTA_MULTIPATH:
      if (mnl_attr_get_payload_len(a) >= sizeof(rtnexthop)) {
        const auto* hop = static_cast<const rtnexthop*>(mnl_attr_get_payload(a));
        out.first_hop_index = static_cast<std::uint32_t>(hop->rtnh_ifindex);
      }
      break;
    default: break;
  }
}

} // namespace

error_or<std::vector<route>> routes(bool with_unreachable) {
  request<rtmsg> m(RTM_GETROUTE, NLM_F_DUMP);
  std::vector<route> out;
  auto error = dump_into(out, m.header, [&](const nlmsghdr* h) {
    auto* info = static_cast<const rtmsg*>(mnl_nlmsg_get_payload(h));
    if (info->rtm_family != AF_INET && info->rtm_family != AF_INET6) return;
    route r;
    r.to.v6 = info->rtm_family == AF_INET6;
    r.bits = info->rtm_dst_len;
    r.protocol = info->rtm_protocol;
    r.unreachable = info->rtm_type == RTN_UNREACHABLE;
    std::uint32_t table = info->rtm_table;
    for_attributes(h, sizeof *info, [&](const nlattr* a) { read_attribute(a, r, table); });
    if (r.unreachable) r.index = 0; // IPv6 reports the loopback interface.
    // The kernel's cache of exceptions is dumped along with the table.
    bool cached = (info->rtm_flags & RTM_F_CLONED) != 0;
    const bool wanted = info->rtm_type == RTN_UNICAST || (with_unreachable && r.unreachable);
    if (table == RT_TABLE_MAIN && wanted && !cached) out.push_back(r);
  });
  if (error != 0) return failure("list routes", error);
  return out;
}

error_or<std::optional<text::ip_address>> source_address_for(const text::ip_address& destination) {
  request<rtmsg> m(RTM_GETROUTE, NLM_F_ACK);
  m.body->rtm_family = socket_family(destination);
  m.body->rtm_dst_len = static_cast<std::uint8_t>(destination.bits());
  put_address(m.header, RTA_DST, destination);
  std::optional<text::ip_address> out;
  const auto error = exchange(m.header, [&](const nlmsghdr* h) {
    for_attributes(h, sizeof(rtmsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == RTA_PREFSRC) out = address_in(a);
    });
  });
  // These stand for no route, for routes of type unreachable, prohibit and blackhole, and for a disabled family.
  for (const int expected : {0, ENETUNREACH, EHOSTUNREACH, EACCES, EINVAL, EOPNOTSUPP})
    if (error == expected) return out;
  return failure("look up the route to " + destination.to_string(), error);
}

error_or<> put_route(const route& r) {
  request<rtmsg> m(RTM_NEWROUTE, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE);
  describe(m, r);
  if (!r.via.unspecified()) {
    if (!r.via.v6) m.body->rtm_flags |= RTNH_F_ONLINK;
    put_address(m.header, RTA_GATEWAY, r.via);
  }
  if (!r.source.unspecified()) put_address(m.header, RTA_PREFSRC, r.source);
  if (auto error = exchange(m.header)) return failure("add route to " + destination_of(r), error);
  return {};
}

error_or<> add_default_route(std::uint32_t index, const text::ip_address& gateway) {
  request<rtmsg> m(RTM_NEWROUTE, NLM_F_ACK | NLM_F_CREATE);
  describe(m, {.to = text::ip_address::any(gateway.family()), .via = gateway, .index = index, .protocol = RTPROT_BOOT});
  put_address(m.header, RTA_GATEWAY, gateway);
  if (auto error = exchange(m.header)) return failure("add a default route via " + gateway.to_string(), error);
  return {};
}

error_or<> remove_route(const route& r) {
  request<rtmsg> m(RTM_DELROUTE, NLM_F_ACK);
  describe(m, r);
  m.body->rtm_scope = RT_SCOPE_NOWHERE; // Any.
  auto error = exchange(m.header);
  if (error != 0 && error != ESRCH) return failure("remove route to " + destination_of(r), error);
  return {};
}

} // namespace troupe::net::netlink
