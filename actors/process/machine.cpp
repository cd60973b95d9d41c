#include "actors/process/machine.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/link.hpp"
#include "net/netlink/route.hpp"
#include "net/netlink/socket_address.hpp"
#include "policies/proxy/interface/overlay.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <netinet/in.h>
#include <string_view>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

namespace troupe::actors::cluster {

std::string host_name() {
  char buffer[256] = {};
  gethostname(buffer, sizeof buffer - 1);
  const auto out = text::lower(buffer);
  return out.empty() ? "node" : out;
}

bool port_is_free(const std::string& address, std::uint16_t port) {
  const net::netlink::socket_address at(text::parse_strict_ip(address).value_or(text::ip_address()), port);
  int fd = socket(at.family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return true; // The listener reports the error.
  int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  bool free = bind(fd, at.get(), at.size()) == 0;
  close(fd);
  return free;
}

void raise_open_file_limit() noexcept {
  // Containers inherit the limit. Some programs allocate memory for, or loop over, every possible descriptor, so a hard
  // limit of a billion must not be passed on.
  constexpr rlim_t unit_limit = 524'288;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = std::max(limit.rlim_cur, std::min(limit.rlim_max, unit_limit));
  setrlimit(RLIMIT_NOFILE, &limit);
}

std::vector<policies::network::used_network> host_networks() {
  namespace netlink = net::netlink;
  namespace network = policies::network;
  constexpr int default_route_bits_max = 7; // VPN clients split the default route into 0.0.0.0/1 and 128.0.0.0/1.
  std::map<std::uint32_t, std::string> devices;
  for (const auto& link : listing_or_warn(netlink::links()))
    devices[link.index] = link.name;
  const auto is_troupes = [&](std::uint32_t index) { return devices[index].starts_with("tr-"); };
  std::vector<network::used_network> out;
  for (const auto& route : listing_or_warn(netlink::routes())) {
    if (route.bits <= default_route_bits_max || route.protocol == network::route_protocol || is_troupes(route.index))
      continue;
    const auto cidr = network::subnet_of(route.to, route.bits);
    const auto device = route.index == 0 ? "" : " on " + devices[route.index];
    out.push_back({cidr, fmt::format("this host's route to {}{}", network::to_text(cidr), device)});
  }
  for (const auto& address : listing_or_warn(netlink::addresses()))
    if (!is_troupes(address.index))
      out.push_back({network::single_address(address.ip),
                     fmt::format("this host's address {} on {}", policies::services::to_text(address.ip),
                                 devices[address.index])});
  return out;
}

std::vector<std::string> cidr_overlaps(const cluster_config& config) {
  std::vector<std::string> out;
  auto used = host_networks();
  // The node itself adds the cluster DNS address to the loopback interface, where it stays during a restart.
  std::erase_if(used, [&](auto& each) { return each.cidr.base.to_string() == config.dns_address; });
  for (const auto& cidr : policies::network::parse_subnets(config.cluster_cidr + "," + config.service_cidr)) {
    const auto other = std::ranges::find_if(used, [&](auto& each) { return cidr.overlaps(each.cidr); });
    if (other != used.end()) out.push_back(fmt::format("{} overlaps {}", to_text(cidr), other->description));
  }
  return out;
}

void warn_about_overlaps(const cluster_config& config) {
  // With another runtime, a CNI plugin may have created the routes to pods.
  if (!config.worker || config.container_runtime().kind != runtime_kind::embedded) return;
  if (config.disables(component::network)) return;
  for (const auto& overlap : cidr_overlaps(config))
    fmt::print(stderr, "troupe: warning: the cluster's CIDR {}; addresses in both may be unreachable\n", overlap);
}

} // namespace troupe::actors::cluster
