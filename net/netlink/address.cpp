#include "net/netlink/address.hpp"
#include "net/netlink/request.hpp"
#include <cerrno>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

namespace troupe::net::netlink {

namespace {

void name_address(request<ifaddrmsg>& m, std::uint32_t index, const ip_address& ip, int bits) {
  m.body->ifa_family = socket_family(ip);
  m.body->ifa_prefixlen = static_cast<std::uint8_t>(bits);
  m.body->ifa_index = index;
  put_address(m.header, IFA_LOCAL, ip);
  // Without this, a deletion would ignore the prefix length.
  if (!ip.v6) put_address(m.header, IFA_ADDRESS, ip);
}

/// An address without a preferred lifetime is deprecated, so source address selection avoids it.
void deprecate(request<ifaddrmsg>& m, std::uint32_t valid_seconds) {
  mnl_attr_put_u32(m.header, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
  ifa_cacheinfo times{};
  times.ifa_valid = valid_seconds;
  mnl_attr_put(m.header, IFA_CACHEINFO, sizeof times, &times);
}

} // namespace

error_or<std::vector<address>> addresses() {
  request<ifaddrmsg> m(RTM_GETADDR, NLM_F_DUMP);
  std::vector<address> out;
  auto error = dump_into(out, m.header, [&](const nlmsghdr* h) {
    auto* info = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(h));
    if (info->ifa_family != AF_INET && info->ifa_family != AF_INET6) return;
    address a{info->ifa_index, {}, info->ifa_prefixlen, (info->ifa_flags & IFA_F_PERMANENT) != 0};
    for_attributes(h, sizeof *info, [&](const nlattr* at) {
      // If there is an IFA_LOCAL, then IFA_ADDRESS is the other end of a point-to-point link.
      const auto type = mnl_attr_get_type(at);
      if (type == IFA_LOCAL || (type == IFA_ADDRESS && a.ip.unspecified())) a.ip = address_in(at);
    });
    a.temporary = a.ip.v6 && (info->ifa_flags & IFA_F_TEMPORARY) != 0; // For IPv4, the bit means "secondary".
    a.tentative = (info->ifa_flags & IFA_F_TENTATIVE) != 0;
    a.duplicate = (info->ifa_flags & IFA_F_DADFAILED) != 0;
    a.deprecated = (info->ifa_flags & IFA_F_DEPRECATED) != 0;
    a.host_scope = info->ifa_scope == RT_SCOPE_HOST;
    if (!a.ip.unspecified()) out.push_back(a);
  });
  if (error != 0) return failure("list IP addresses", error);
  return out;
}

error_or<> add_address(const std::string& device, const ip_address& ip, int bits) {
  const auto index = if_nametoindex(device.c_str());
  if (index == 0) return failure("interface " + device, errno);
  request<ifaddrmsg> m(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL);
  name_address(m, index, ip, bits);
  if (!ip.v6 && bits < 31) put_address(m.header, IFA_BROADCAST, text::ip_range{ip, bits}.last());
  if (ip.v6) mnl_attr_put_u32(m.header, IFA_FLAGS, IFA_F_NODAD | (bits == ip.bits() ? IFA_F_NOPREFIXROUTE : 0));
  auto error = exchange(m.header);
  if (error != 0 && error != EEXIST) return failure("add an address to interface " + device, error);
  return {};
}

error_or<> add_loopback_address(const ip_address& ip) {
  request<ifaddrmsg> m(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL);
  name_address(m, if_nametoindex("lo"), ip, ip.bits());
  m.body->ifa_scope = RT_SCOPE_HOST;
  // The scope of an IPv6 address follows from its prefix.
  if (ip.v6) deprecate(m, ~std::uint32_t{0});
  auto error = exchange(m.header);
  if (error != 0 && error != EEXIST) return failure("cannot add the address", error);
  return {};
}

error_or<> remove_address(const address& assigned) {
  request<ifaddrmsg> m(RTM_DELADDR, NLM_F_ACK);
  name_address(m, assigned.index, assigned.ip, assigned.bits);
  auto error = exchange(m.header);
  if (error != 0 && error != EADDRNOTAVAIL && error != ENODEV) return failure("remove an address", error);
  return {};
}

error_or<> lease_address(std::uint32_t index, const ip_address& ip, std::chrono::seconds lease) {
  request<ifaddrmsg> m(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE);
  name_address(m, index, ip, ip.bits());
  deprecate(m, static_cast<std::uint32_t>(lease.count()));
  if (auto error = exchange(m.header); error != 0) return failure("add an address to an interface", error);
  return {};
}

} // namespace troupe::net::netlink
