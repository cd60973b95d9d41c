#include "net/dns/loopback_address.hpp"
#include "net/netlink/address.hpp"
#include <cstring>
#include <fmt/format.h>
#include <fstream>
#include <net/if.h>

namespace troupe::net::dns {

namespace {

/// The kernel lists an address as 32-bit words in host byte order.
std::string as_listed(const text::ip_address& address) {
  std::string out;
  for (std::size_t at = 0; at < address.size(); at += 4) {
    std::uint32_t word = 0;
    std::memcpy(&word, &address.bytes[at], sizeof word);
    out += fmt::format("{:08X}", word);
  }
  return out;
}

/// A node's server is bound to a port other than 53, unlike a dnsmasq of the host that binds every address it finds.
bool has_other_server(const text::ip_address& address, std::uint16_t own_port) {
  const auto prefix = as_listed(address) + ":", own = fmt::format(":{:04X}", own_port);
  std::ifstream sockets(address.v6 ? "/proc/thread-self/net/tcp6" : "/proc/thread-self/net/tcp");
  for (std::string slot, local, remote, state, rest; sockets >> slot >> local >> remote >> state;
       std::getline(sockets, rest)) {
    constexpr std::string_view listening = "0A", port_53 = ":0035";
    if (state == listening && local.starts_with(prefix) && !local.ends_with(port_53) && !local.ends_with(own))
      return true;
  }
  return false;
}

} // namespace

error_or<> release_loopback_address(const text::ip_address& address, std::uint16_t own_port) {
  if (has_other_server(address, own_port)) return {};
  return netlink::remove_address({if_nametoindex("lo"), address, address.bits()});
}

} // namespace troupe::net::dns
