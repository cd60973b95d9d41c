#include "actors/cluster/process/host_network.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/monitor.hpp"
#include "net/netlink/route.hpp"
#include "net/netlink/socket_address.hpp"
#include "policies/framework/command_error.hpp"
#include <cerrno>
#include <map>
#include <sys/socket.h>

namespace troupe::actors::cluster {

policies::cluster::host_network read_host_network(const std::vector<text::ip_address>& peers) {
  namespace netlink = net::netlink;
  const auto links = unwrap(netlink::links());
  const auto addresses = unwrap(netlink::addresses());
  const auto routes = unwrap(netlink::routes());
  std::map<std::uint32_t, netlink::link> devices;
  for (const auto& each : links)
    devices.emplace(each.index, each);
  policies::cluster::host_network out;
  for (const auto& a : addresses)
    if (const auto& device = devices[a.index]; device.up && !a.host_scope && !a.duplicate)
      out.addresses.push_back({a.ip, a.bits, device.name, device.has_carrier, a.temporary, a.tentative, a.deprecated});
  for (const auto& r : routes)
    if (const auto index = r.index != 0 ? r.index : r.first_hop_index; r.bits == 0)
      out.default_routes.push_back({r.to.family(), devices[index].name, r.metric, r.via, r.source});
  for (const auto& peer : peers)
    if (const auto source = unwrap(netlink::source_address_for(peer))) out.peer_routes.push_back({peer, *source});
  return out;
}

bool host_network_changed() {
  static const auto subscription = unwrap(net::netlink::subscribe_to_changes());
  return net::netlink::take_changes(subscription.number());
}

std::string probe_host(const std::string& address, std::uint16_t port) {
  const auto ip = text::parse_strict_ip(address);
  if (!ip) return "it is not an IP address";
  const net::netlink::socket_address to(*ip, port);
  const net::process::fd client(::socket(to.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval timeout{1, 0};
  if (::setsockopt(client.number(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) != 0)
    throw command_error(std::string("cannot create a socket: ") + std::strerror(errno));
  if (::connect(client.number(), to.get(), to.size()) == 0) return {};
  return std::strerror(errno == EINPROGRESS ? ETIMEDOUT : errno);
}

} // namespace troupe::actors::cluster
