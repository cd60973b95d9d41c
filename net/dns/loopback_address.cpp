#include "net/dns/loopback_address.hpp"
#include "net/netlink/address.hpp"
#include "policies/text/tcp_socket.hpp"
#include <fstream>
#include <net/if.h>

namespace troupe::net::dns {

namespace {

/// A node's server is bound to a port other than 53, unlike a dnsmasq of the host that binds every address it finds.
bool has_other_server(const text::ip_address& address, std::uint16_t own_port) {
  std::ifstream sockets(address.v6 ? "/proc/thread-self/net/tcp6" : "/proc/thread-self/net/tcp");
  for (std::string line; std::getline(sockets, line);) {
    const auto socket = text::parse_tcp_socket(line);
    if (!socket || socket->state != text::tcp_state::listening) continue;
    if (socket->address == address && socket->port != 53 && socket->port != own_port) return true;
  }
  return false;
}

} // namespace

error_or<> release_loopback_address(const text::ip_address& address, std::uint16_t own_port) {
  if (has_other_server(address, own_port)) return {};
  return netlink::remove_address({if_nametoindex("lo"), address, address.bits()});
}

} // namespace troupe::net::dns
