#include "tools/troupe/listener_check.hpp"
#include "actors/process/machine.hpp"
#include "net/netlink/socket_address.hpp"
#include "net/process/fd.hpp"
#include "policies/text/tcp_socket.hpp"
#include <cerrno>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <sys/socket.h>

namespace troupe::tools {

namespace {

/// Whether a listener on `wide` also occupies `narrow`. The node's IPv6 listeners accept IPv4 too.
bool occupies_address(const text::ip_address& wide, const text::ip_address& narrow) {
  return wide == narrow || (wide.unspecified() && (wide.v6 || !narrow.v6));
}

bool listeners_overlap(const text::ip_address& one, const text::ip_address& other) {
  return occupies_address(one, other) || occupies_address(other, one);
}

/// TCP can bind a broadcast address, but no client can connect to it. Connecting a UDP socket sends nothing.
bool is_broadcast_address(const text::ip_address& address) {
  const net::netlink::socket_address target(address, 1);
  const net::process::fd probe(::socket(target.family(), SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return address == text::ip_address(UINT32_MAX) ||
         (::connect(probe.number(), target.get(), target.size()) != 0 && errno == EACCES);
}

/// Also returns true if the descriptors cannot be listed, which must not prevent every restart.
bool may_own_socket(pid_t pid, const text::tcp_socket& socket) {
  const auto link = fmt::format("socket:[{}]", socket.inode);
  std::error_code unlisted, closed;
  for (const auto& entry : std::filesystem::directory_iterator(fmt::format("/proc/{}/fd", pid), unlisted))
    if (std::filesystem::read_symlink(entry, closed) == link) return true;
  return static_cast<bool>(unlisted);
}

bool is_occupied_only_by(pid_t node, const text::ip_address& address, std::uint16_t port) {
  bool by_node = false, by_others = false;
  for (const auto* file : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table(file);
    for (std::string line; std::getline(table, line);) {
      const auto socket = text::parse_tcp_socket(line);
      if (!socket || socket->state != text::tcp_state::listening || socket->port != port) continue;
      if (!listeners_overlap(socket->address, address)) continue;
      const bool is_own = may_own_socket(node, *socket);
      // Other sockets already coexist with this one. The table does not show IPV6_V6ONLY, which permits that.
      if (is_own && occupies_address(socket->address, address)) return true;
      (is_own ? by_node : by_others) = true;
    }
  }
  return by_node && !by_others;
}

} // namespace

error_or<> check_planned_listeners(const std::vector<planned_listener>& listeners, pid_t node) {
  std::vector<text::ip_address> checked;
  for (const auto& each : listeners) {
    const auto fail = [&](std::string_view reason) {
      return failure(
          fmt::format("{} cannot listen on {}: {}", each.name, text::join_host_port(each.address, each.port), reason));
    };
    auto address = text::parse_strict_ip(each.address);
    if (!address) return fail("the host must be an IP address");
    if (address->maps_ipv4()) address = text::ip_address::from_number(text::ip_family::ipv4, address->number());
    if (!actors::cluster::port_is_free(each.address, 0) || address->multicast() || is_broadcast_address(*address))
      return fail("that is not an address of this host");
    for (std::size_t i = 0; i < checked.size(); ++i)
      if (each.port != 0 && listeners[i].port == each.port && listeners_overlap(checked[i], *address))
        return fail(listeners[i].name + " uses that port");
    if (!actors::cluster::port_is_free(each.address, each.port) && !is_occupied_only_by(node, *address, each.port))
      return fail("another process uses that port, or it is reserved for root");
    checked.push_back(*address);
  }
  return {};
}

} // namespace troupe::tools
