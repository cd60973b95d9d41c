#include "net/netlink/address.hpp"
#include "net/netlink/request.hpp"
#include "policies/text/address_span.hpp"
#include <arpa/inet.h>
#include <cerrno>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <span>

namespace troupe::net::netlink {

namespace {

void name_address(request<ifaddrmsg>& m, std::uint32_t index, const ipv6_address& ip) {
  const bool is_ipv4 = policies::services::as_ipv4(ip).has_value();
  const auto bytes = std::span(ip).last(is_ipv4 ? 4 : ip.size());
  m.body->ifa_family = is_ipv4 ? AF_INET : AF_INET6;
  m.body->ifa_prefixlen = static_cast<std::uint8_t>(8 * bytes.size());
  m.body->ifa_index = index;
  mnl_attr_put(m.header, IFA_LOCAL, bytes.size(), bytes.data());
  // Without this, a deletion would ignore the prefix length.
  if (is_ipv4) mnl_attr_put(m.header, IFA_ADDRESS, bytes.size(), bytes.data());
}

} // namespace

tl::expected<std::vector<address>, std::string> addresses() {
  request<ifaddrmsg> m(RTM_GETADDR, NLM_F_DUMP);
  m.body->ifa_family = AF_INET;
  std::vector<address> out;
  auto error = exchange(m.header, [&](const nlmsghdr* h) {
    auto* info = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(h));
    address a{info->ifa_index, 0, info->ifa_prefixlen, (info->ifa_flags & IFA_F_PERMANENT) != 0};
    for_attributes(h, sizeof *info, [&](const nlattr* at) {
      // IFA_ADDRESS is the other end's where the link is point-to-point.
      if (mnl_attr_get_type(at) == IFA_LOCAL) a.ip = ntohl(mnl_attr_get_u32(at));
    });
    if (a.ip != 0) out.push_back(a);
  });
  if (error != 0) return failure("list IP addresses", error);
  return out;
}

tl::expected<void, std::string> add_address(const std::string& device, std::uint32_t ip, int bits) {
  request<ifaddrmsg> m(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL);
  m.body->ifa_family = AF_INET;
  m.body->ifa_prefixlen = static_cast<std::uint8_t>(bits);
  m.body->ifa_scope = RT_SCOPE_UNIVERSE;
  m.body->ifa_index = if_nametoindex(device.c_str());
  if (m.body->ifa_index == 0) return failure("interface " + device, errno);
  mnl_attr_put_u32(m.header, IFA_LOCAL, htonl(ip));
  mnl_attr_put_u32(m.header, IFA_ADDRESS, htonl(ip));
  auto error = exchange(m.header);
  if (error != 0 && error != EEXIST) return failure("add an address to interface " + device, error);
  return {};
}

tl::expected<void, std::string> remove_address(const address& assigned) {
  request<ifaddrmsg> m(RTM_DELADDR, NLM_F_ACK);
  m.body->ifa_family = AF_INET;
  m.body->ifa_prefixlen = static_cast<std::uint8_t>(assigned.bits);
  m.body->ifa_index = assigned.index;
  mnl_attr_put_u32(m.header, IFA_LOCAL, htonl(assigned.ip));
  auto error = exchange(m.header);
  if (error != 0 && error != EADDRNOTAVAIL && error != ENODEV) return failure("remove an IPv4 address", error);
  return {};
}

tl::expected<void, std::string> lease_address(std::uint32_t index, const ipv6_address& ip, std::chrono::seconds lease) {
  request<ifaddrmsg> m(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE);
  name_address(m, index, ip);
  mnl_attr_put_u32(m.header, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
  ifa_cacheinfo times{};
  times.ifa_valid = static_cast<std::uint32_t>(lease.count());
  mnl_attr_put(m.header, IFA_CACHEINFO, sizeof times, &times);
  if (auto error = exchange(m.header); error != 0) return failure("add an address to an interface", error);
  return {};
}

tl::expected<void, std::string> end_lease(std::uint32_t index, const ipv6_address& ip) {
  request<ifaddrmsg> m(RTM_DELADDR, NLM_F_ACK);
  name_address(m, index, ip);
  auto error = exchange(m.header);
  if (error != 0 && error != EADDRNOTAVAIL && error != ENODEV) return failure("remove an address", error);
  return {};
}

} // namespace troupe::net::netlink
