#include "net/discovery/interfaces.hpp"
#include <ifaddrs.h>
#include <net/if.h>
#include <set>

namespace troupe::net::discovery {

group ipv6_group() {
  group out;
  out.address = text::ip_address::from_number(text::ip_family::ipv6, text::uint128{0xff02} << 112 | 0x7472'6f75);
  return out;
}

std::vector<unsigned> multicast_interfaces(text::ip_family family) {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return {};
  std::set<unsigned> out;
  for (auto* each = all; each; each = each->ifa_next) {
    constexpr unsigned wanted = IFF_UP | IFF_MULTICAST;
    if (!each->ifa_addr || each->ifa_addr->sa_family != (family == text::ip_family::ipv6 ? AF_INET6 : AF_INET))
      continue;
    if ((each->ifa_flags & wanted) != wanted || (each->ifa_flags & IFF_LOOPBACK) != 0) continue;
    if (auto index = if_nametoindex(each->ifa_name); index != 0) out.insert(index);
  }
  freeifaddrs(all);
  return {out.begin(), out.end()};
}

} // namespace troupe::net::discovery
