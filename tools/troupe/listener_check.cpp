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
      if (!policies::listeners_overlap(socket->address, address)) continue;
      const bool is_own = may_own_socket(node, *socket);
      // Other sockets already coexist with this one. The table does not show IPV6_V6ONLY, which permits that.
      if (is_own && policies::occupies_address(socket->address, address)) return true;
      (is_own ? by_node : by_others) = true;
    }
  }
  return by_node && !by_others;
}

} // namespace

error_or<> check_can_listen(const policies::planned_listener& listener, pid_t node) {
  const auto address = bound_address(listener);
  if (!address) return failure(listener.error_text("the host must be an IP address"));
  if (!actors::cluster::port_is_free(listener.address, 0) || address->multicast() || is_broadcast_address(*address))
    return failure(listener.error_text("that is not an address of this host"));
  if (!actors::cluster::port_is_free(listener.address, listener.port) &&
      !is_occupied_only_by(node, *address, listener.port))
    return failure(listener.error_text("another process uses that port, or it is reserved for root"));
  return {};
}

} // namespace troupe::tools
