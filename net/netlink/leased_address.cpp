#include "net/netlink/leased_address.hpp"
#include "net/netlink/request.hpp"
#include <cerrno>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>

namespace troupe::net::netlink {

namespace {

void name_address(request<ifaddrmsg>& m, std::uint32_t index, const ipv6_address& ip) {
  m.body->ifa_family = AF_INET6;
  m.body->ifa_prefixlen = 128;
  m.body->ifa_index = index;
  mnl_attr_put(m.header, IFA_LOCAL, ip.size(), ip.data());
}

} // namespace

tl::expected<void, std::string> lease_address(std::uint32_t index, const ipv6_address& ip, std::chrono::seconds lease) {
  request<ifaddrmsg> m(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE);
  name_address(m, index, ip);
  mnl_attr_put_u32(m.header, IFA_FLAGS, IFA_F_NODAD | IFA_F_NOPREFIXROUTE);
  ifa_cacheinfo times{};
  times.ifa_valid = static_cast<std::uint32_t>(lease.count());
  mnl_attr_put(m.header, IFA_CACHEINFO, sizeof times, &times);
  if (auto error = exchange(m.header); error != 0) return failure("add an IPv6 address to an interface", error);
  return {};
}

tl::expected<void, std::string> end_lease(std::uint32_t index, const ipv6_address& ip) {
  request<ifaddrmsg> m(RTM_DELADDR, NLM_F_ACK);
  name_address(m, index, ip);
  auto error = exchange(m.header);
  if (error != 0 && error != EADDRNOTAVAIL && error != ENODEV) return failure("remove an IPv6 address", error);
  return {};
}

} // namespace troupe::net::netlink
