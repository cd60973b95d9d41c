#include "net/netlink/route.hpp"
#include "net/netlink/request.hpp"
#include <cerrno>
#include <cstring>
#include <fmt/format.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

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

namespace {

struct entry {
  text::ip_address ip;
  hardware_address hardware{};
};

/// AF_UNSPEC returns the neighbours of both IP families.
error_or<std::vector<entry>> dump(const std::string& device, std::uint8_t family) {
  auto index = if_nametoindex(device.c_str());
  if (index == 0) return failure("interface " + device, errno);
  request<ndmsg> m(RTM_GETNEIGH, NLM_F_DUMP);
  m.body->ndm_family = family;
  if (family == AF_UNSPEC) mnl_attr_put_u32(m.header, NDA_IFINDEX, index);
  std::vector<entry> out;
  auto error = dump_into(out, m.header, [&](const nlmsghdr* h) {
    auto* info = static_cast<const ndmsg*>(mnl_nlmsg_get_payload(h));
    if (static_cast<unsigned>(info->ndm_ifindex) != index || (info->ndm_state & NUD_PERMANENT) == 0)
      return;
    entry e;
    for_attributes(h, sizeof *info, [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == NDA_DST) e.ip = address_in(a);
      if (mnl_attr_get_type(a) == NDA_LLADDR && mnl_attr_get_payload_len(a) == e.hardware.size())
        std::memcpy(e.hardware.data(), mnl_attr_get_payload(a), e.hardware.size());
    });
    out.push_back(e);
  });
  if (error != 0) return failure("list the neighbours of " + device, error);
  return out;
}

struct change {
  std::uint16_t type;
  int flags;
  std::uint8_t family;
  text::ip_address ip;
  const hardware_address* hardware; ///< null: whichever
};

/// 0, or the error's number.
int carry_out(const std::string& device, const change& c) {
  auto index = if_nametoindex(device.c_str());
  if (index == 0) return errno;
  request<ndmsg> m(c.type, NLM_F_ACK | c.flags);
  m.body->ndm_family = c.family;
  m.body->ndm_ifindex = static_cast<int>(index);
  m.body->ndm_state = NUD_PERMANENT;
  if (c.family == AF_BRIDGE) m.body->ndm_flags = NTF_SELF;
  if (!c.ip.unspecified()) put_address(m.header, NDA_DST, c.ip);
  if (c.hardware) mnl_attr_put(m.header, NDA_LLADDR, c.hardware->size(), c.hardware->data());
  return exchange(m.header);
}

bool nothing_there(int error) { return error == ENOENT || error == ENODEV || error == ENXIO; }

} // namespace

error_or<std::vector<neighbour>> neighbours(const std::string& device) {
  return dump(device, AF_UNSPEC).map([](const std::vector<entry>& all) {
    std::vector<neighbour> out;
    for (auto& e : all) out.push_back({e.ip, e.hardware});
    return out;
  });
}

error_or<> put_neighbour(const std::string& device, const neighbour& n) {
  const change put{RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, socket_family(n.ip), n.ip, &n.hardware};
  if (auto error = carry_out(device, put))
    return failure("add neighbour of " + device, error);
  return {};
}

error_or<> remove_neighbour(const std::string& device, const text::ip_address& ip) {
  auto error = carry_out(device, {RTM_DELNEIGH, 0, socket_family(ip), ip, nullptr});
  if (error != 0 && !nothing_there(error)) return failure("remove neighbour of " + device, error);
  return {};
}

error_or<std::vector<forwarding>> forwardings(const std::string& device) {
  return dump(device, AF_BRIDGE).map([](const std::vector<entry>& all) {
    std::vector<forwarding> out;
    for (auto& e : all) out.push_back({e.hardware, e.ip});
    return out;
  });
}

error_or<> put_forwarding(const std::string& device, const forwarding& f) {
  if (auto error = carry_out(device, {RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, AF_BRIDGE, f.ip, &f.hardware}))
    return failure("add forwarding entry of " + device, error);
  return {};
}

error_or<> remove_forwarding(const std::string& device, const forwarding& f) {
  auto error = carry_out(device, {RTM_DELNEIGH, 0, AF_BRIDGE, f.ip, &f.hardware});
  if (error != 0 && !nothing_there(error)) return failure("remove forwarding entry of " + device, error);
  return {};
}

} // namespace troupe::net::netlink
