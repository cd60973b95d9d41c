#include "net/dns/loopback_address.hpp"
#include "net/netlink/request.hpp"
#include <arpa/inet.h>
#include <cerrno>
#include <fmt/format.h>
#include <fstream>
#include <linux/if_addr.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

namespace troupe::net::dns {

namespace {

/// 0, or the error number.
int change_address(std::uint16_t type, int flags, std::uint32_t address) {
  netlink::request<ifaddrmsg> m(type, NLM_F_ACK | flags);
  m.body->ifa_family = AF_INET;
  m.body->ifa_prefixlen = 32;
  m.body->ifa_scope = RT_SCOPE_HOST;
  m.body->ifa_index = if_nametoindex("lo");
  mnl_attr_put_u32(m.header, IFA_LOCAL, htonl(address));
  mnl_attr_put_u32(m.header, IFA_ADDRESS, htonl(address));
  return netlink::exchange(m.header);
}

/// A node's server is bound to a port other than 53, unlike a dnsmasq of the host that binds every address it finds.
bool has_other_server(std::uint32_t address, std::uint16_t own_port) {
  const auto prefix = fmt::format("{:08X}:", htonl(address)), own = fmt::format(":{:04X}", own_port);
  std::ifstream sockets("/proc/thread-self/net/tcp");
  for (std::string slot, local, remote, state, rest; sockets >> slot >> local >> remote >> state;
       std::getline(sockets, rest)) {
    constexpr std::string_view listening = "0A", port_53 = ":0035";
    if (state == listening && local.starts_with(prefix) && !local.ends_with(port_53) && !local.ends_with(own))
      return true;
  }
  return false;
}

} // namespace

tl::expected<void, std::string> add_loopback_address(std::uint32_t address) {
  auto error = change_address(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, address);
  if (error == 0 || error == EEXIST) return {};
  return netlink::failure("cannot add the address", error);
}

tl::expected<void, std::string> remove_loopback_address(std::uint32_t address) {
  auto error = change_address(RTM_DELADDR, 0, address);
  if (error == 0 || error == EADDRNOTAVAIL) return {};
  return netlink::failure("cannot remove the address", error);
}

tl::expected<void, std::string> release_loopback_address(std::uint32_t address, std::uint16_t own_port) {
  if (has_other_server(address, own_port)) return {};
  return remove_loopback_address(address);
}

} // namespace troupe::net::dns
