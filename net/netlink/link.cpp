#include "net/netlink/link.hpp"
#include "net/netlink/request.hpp"
#include "net/process/fd.hpp"
#include <algorithm>
#include <arpa/inet.h>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>

namespace troupe::net::netlink {

namespace {

bool fits(const std::string& name) { return !name.empty() && name.size() < IFNAMSIZ; }

tl::unexpected<error> bad_name(const std::string& name) {
  return failure("the interface name " + name + " is too long");
}

void read_tunnel(const nlattr* data, vxlan& out) {
  for_attributes(data, [&](const nlattr* a) {
    switch (mnl_attr_get_type(a)) {
      case IFLA_VXLAN_ID: out.number = mnl_attr_get_u32(a); break;
      case IFLA_VXLAN_PORT: out.port = ntohs(mnl_attr_get_u16(a)); break;
      case IFLA_VXLAN_LOCAL:
      case IFLA_VXLAN_LOCAL6: out.local = address_in(a); break;
      default: break;
    }
  });
}

void read_info(const nlattr* nest, link& out) {
  const nlattr* data = nullptr;
  for_attributes(nest, [&](const nlattr* a) {
    if (mnl_attr_get_type(a) == IFLA_INFO_KIND) out.kind = mnl_attr_get_str(a);
    if (mnl_attr_get_type(a) == IFLA_INFO_DATA) data = a;
  });
  if (out.kind == "bridge" && data)
    for_attributes(data, [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == IFLA_BR_NF_CALL_IPTABLES) out.is_filtered_bridge = mnl_attr_get_u8(a) != 0;
    });
  if (out.kind != "vxlan") return;
  out.tunnel.emplace();
  if (data) read_tunnel(data, *out.tunnel);
}

void read_attribute(const nlattr* a, link& out) {
  switch (mnl_attr_get_type(a)) {
    case IFLA_IFNAME: out.name = mnl_attr_get_str(a); break;
    case IFLA_MASTER: out.master = mnl_attr_get_u32(a); break;
    case IFLA_MTU: out.mtu = mnl_attr_get_u32(a); break;
    case IFLA_ADDRESS:
      if (mnl_attr_get_payload_len(a) == out.hardware.size())
        std::memcpy(out.hardware.data(), mnl_attr_get_payload(a), out.hardware.size());
      break;
    case IFLA_LINKINFO: read_info(a, out); break;
    default: break;
  }
}

link read_link(const nlmsghdr* h) {
  auto* info = static_cast<const ifinfomsg*>(mnl_nlmsg_get_payload(h));
  link out;
  out.index = static_cast<std::uint32_t>(info->ifi_index);
  out.up = (info->ifi_flags & IFF_UP) != 0;
  out.running = (info->ifi_flags & IFF_RUNNING) != 0;
  out.loopback = (info->ifi_flags & IFF_LOOPBACK) != 0;
  constexpr unsigned lower_up = 1U << 16; // IFF_LOWER_UP, which <net/if.h> lacks
  out.has_carrier = (info->ifi_flags & lower_up) != 0;
  out.has_next_hops = (info->ifi_flags & (IFF_NOARP | IFF_POINTOPOINT)) == 0;
  for_attributes(h, sizeof *info, [&](const nlattr* a) { read_attribute(a, out); });
  return out;
}

/// What all new interfaces have: a name, a hardware address, an MTU, and that they are up.
void describe(request<ifinfomsg>& m, const std::string& name, const hardware_address& hardware, std::uint32_t mtu) {
  m.body->ifi_flags = m.body->ifi_change = IFF_UP;
  mnl_attr_put_strz(m.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(m.header, IFLA_MTU, mtu);
  mnl_attr_put(m.header, IFLA_ADDRESS, hardware.size(), hardware.data());
}

constexpr int fresh = NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL;

error_or<> enable_hairpin(const std::string& port) {
  request<ifinfomsg> m(RTM_NEWLINK, NLM_F_ACK);
  mnl_attr_put_strz(m.header, IFLA_IFNAME, port.c_str());
  auto* nest = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
  auto* data = mnl_attr_nest_start(m.header, IFLA_INFO_SLAVE_DATA);
  mnl_attr_put_u8(m.header, IFLA_BRPORT_MODE, 1);
  mnl_attr_nest_end(m.header, data);
  mnl_attr_nest_end(m.header, nest);
  if (auto error = exchange(m.header)) return failure("enable hairpin mode on " + port, error);
  return {};
}

} // namespace

error_or<std::vector<link>> links() {
  request<ifinfomsg> m(RTM_GETLINK, NLM_F_DUMP);
  std::vector<link> out;
  if (auto error = dump_into(out, m.header, [&](const nlmsghdr* h) { out.push_back(read_link(h)); }))
    return failure("list network interfaces", error);
  return out;
}

error_or<std::optional<link>> find_link(const std::string& name) {
  if (!fits(name)) return std::nullopt;
  request<ifinfomsg> m(RTM_GETLINK, NLM_F_ACK);
  mnl_attr_put_strz(m.header, IFLA_IFNAME, name.c_str());
  std::optional<link> out;
  auto error = exchange(m.header, [&](const nlmsghdr* h) { out = read_link(h); });
  if (error != 0 && error != ENODEV) return failure("look up interface " + name, error);
  return out;
}

error_or<> make_bridge(const std::string& name, const text::ip_address& gateway, std::uint32_t mtu) {
  if (!fits(name)) return bad_name(name);
  hardware_address hardware{0x0a, 0x58};
  std::copy_n(&gateway.bytes[gateway.v6 ? 4 : 0], 4, &hardware[2]); // These bytes differ between nodes.
  request<ifinfomsg> m(RTM_NEWLINK, fresh);
  describe(m, name, hardware, mtu);
  auto* nest = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
  mnl_attr_put_strz(m.header, IFLA_INFO_KIND, "bridge");
  mnl_attr_nest_end(m.header, nest);
  auto error = exchange(m.header);
  if (error == EEXIST) return set_up(name);
  if (error != 0) return failure("create bridge " + name, error);
  return {};
}

error_or<> make_vxlan(const std::string& name, const vxlan& kind, const hardware_address& hardware, std::uint32_t mtu) {
  if (!fits(name)) return bad_name(name);
  request<ifinfomsg> m(RTM_NEWLINK, fresh);
  describe(m, name, hardware, mtu);
  auto* nest = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
  mnl_attr_put_strz(m.header, IFLA_INFO_KIND, "vxlan");
  auto* data = mnl_attr_nest_start(m.header, IFLA_INFO_DATA);
  mnl_attr_put_u32(m.header, IFLA_VXLAN_ID, kind.number);
  mnl_attr_put_u16(m.header, IFLA_VXLAN_PORT, htons(kind.port));
  mnl_attr_put_u8(m.header, IFLA_VXLAN_LEARNING, 0);
  put_address(m.header, kind.local.v6 ? IFLA_VXLAN_LOCAL6 : IFLA_VXLAN_LOCAL, kind.local);
  mnl_attr_nest_end(m.header, data);
  mnl_attr_nest_end(m.header, nest);
  if (auto error = exchange(m.header)) return failure("create VXLAN device " + name, error);
  return {};
}

error_or<> make_bridge_port(const std::string& name, std::uint32_t bridge_index, const std::string& peer,
                            const std::string& peer_netns, std::uint32_t mtu) {
  if (!fits(name) || !fits(peer)) return bad_name(fits(name) ? peer : name);
  const process::fd netns(::open(peer_netns.c_str(), O_RDONLY | O_CLOEXEC));
  if (const int error = errno; !netns) return failure("open " + peer_netns, error);
  request<ifinfomsg> m(RTM_NEWLINK, fresh);
  m.body->ifi_flags = m.body->ifi_change = IFF_UP;
  mnl_attr_put_strz(m.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(m.header, IFLA_MTU, mtu);
  mnl_attr_put_u32(m.header, IFLA_MASTER, bridge_index);
  auto* nest = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
  mnl_attr_put_strz(m.header, IFLA_INFO_KIND, "veth");
  auto* data = mnl_attr_nest_start(m.header, IFLA_INFO_DATA);
  auto* other = mnl_attr_nest_start(m.header, VETH_INFO_PEER);
  mnl_nlmsg_put_extra_header(m.header, sizeof(ifinfomsg));
  mnl_attr_put_strz(m.header, IFLA_IFNAME, peer.c_str());
  mnl_attr_put_u32(m.header, IFLA_MTU, mtu);
  mnl_attr_put_u32(m.header, IFLA_NET_NS_FD, static_cast<std::uint32_t>(netns.number()));
  for (auto* each : {other, data, nest})
    mnl_attr_nest_end(m.header, each);
  if (auto error = exchange(m.header)) return failure("create veth pair " + name, error);
  return enable_hairpin(name);
}

error_or<> set_hardware_address(const std::string& name, const hardware_address& hardware) {
  if (!fits(name)) return bad_name(name);
  request<ifinfomsg> m(RTM_NEWLINK, NLM_F_ACK);
  mnl_attr_put_strz(m.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put(m.header, IFLA_ADDRESS, hardware.size(), hardware.data());
  if (auto error = exchange(m.header)) return failure("set the MAC address of " + name, error);
  return {};
}

error_or<bool> make_wireguard(const std::string& name) {
  if (!fits(name)) return bad_name(name);
  request<ifinfomsg> m(RTM_NEWLINK, fresh);
  mnl_attr_put_strz(m.header, IFLA_IFNAME, name.c_str());
  auto* nest = mnl_attr_nest_start(m.header, IFLA_LINKINFO);
  mnl_attr_put_strz(m.header, IFLA_INFO_KIND, "wireguard");
  mnl_attr_nest_end(m.header, nest);
  const auto error = exchange(m.header);
  if (error != 0 && error != EOPNOTSUPP) return failure("create WireGuard device " + name, error);
  return error == 0;
}

error_or<> remove_link(const std::string& name) {
  auto index = if_nametoindex(name.c_str());
  if (index == 0) return {};
  request<ifinfomsg> m(RTM_DELLINK, NLM_F_ACK);
  m.body->ifi_index = static_cast<int>(index);
  auto error = exchange(m.header);
  if (error != 0 && error != ENODEV) return failure("remove interface " + name, error);
  return {};
}

error_or<> set_up(const std::string& name, std::uint32_t mtu) {
  request<ifinfomsg> m(RTM_NEWLINK, NLM_F_ACK);
  m.body->ifi_index = static_cast<int>(if_nametoindex(name.c_str()));
  if (m.body->ifi_index == 0) return failure("interface " + name, errno);
  m.body->ifi_flags = m.body->ifi_change = IFF_UP;
  if (mtu != 0) mnl_attr_put_u32(m.header, IFLA_MTU, mtu);
  if (auto error = exchange(m.header)) return failure("set interface " + name + " up", error);
  return {};
}

} // namespace troupe::net::netlink
