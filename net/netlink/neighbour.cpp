#include "net/netlink/neighbour.hpp"
#include "net/netlink/request.hpp"
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

namespace troupe::net::netlink {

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
