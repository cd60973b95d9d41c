#include "tools/local_cluster/machine_route.hpp"
#include "policies/framework/command_error.hpp"
#include "policies/text/ip.hpp"
#include "tools/chaos/live/layout.hpp"
#include "tools/local_cluster/uplink.hpp"
#include <algorithm>
#include <cstring>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <utility>

namespace troupe::tools::local_cluster {

namespace {

/// Returns the machine's IPv4 addresses that the uplink can reach.
std::vector<std::string> machine_addresses() {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) throw command_error(fmt::format("cannot list its addresses: {}", std::strerror(errno)));
  std::vector<std::string> out;
  for (const auto* each = all; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr || each->ifa_addr->sa_family != AF_INET) continue;
    const text::ip_address ip(ntohl(reinterpret_cast<const sockaddr_in*>(each->ifa_addr)->sin_addr.s_addr));
    if (!ip.loopback() && !ip.to_string().starts_with("10.77.")) out.push_back(ip.to_string());
  }
  ::freeifaddrs(all);
  return out;
}

/// The ports of registries are exempt, because the supervisor listens on them. Masquerading brings the replies back.
std::string machine_rules(const std::string& target, const std::vector<std::uint16_t>& registries) {
  std::string rules;
  for (const auto port : registries)
    rules += fmt::format("tcp dport {} accept\n", port);
  if (!target.empty())
    rules += fmt::format("ip daddr {} meta l4proto {{ tcp, udp }} dnat to {}\n", chaos::live::address_of(0), target);
  return fmt::format(R"(add table ip machine
delete table ip machine
table ip machine {{
  chain prerouting {{
    type nat hook prerouting priority -100;
    {}
  }}
  chain postrouting {{
    type nat hook postrouting priority 100;
    ct status dnat masquerade
  }}
}}
)",
                     rules);
}

} // namespace

machine_route::machine_route(const cluster_spec& spec) : spec_(spec), bridge_(chaos::live::namespace_of(spec.name, 0)) {
  run_or_throw({"ip", "-n", bridge_, "route", "add", "default", "via", gateway_address});
  run_or_throw(chaos::live::within(bridge_, {"sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"}));
  refresh();
}

void machine_route::refresh() try {
  const auto addresses = machine_addresses();
  if (std::ranges::count(addresses, target_) > 0) return;
  if (const auto target = addresses.empty() ? std::string() : addresses.front(); target != target_) {
    // This namespace has no other tables, so no other version of nft can interfere.
    run_or_throw({"ip", "netns", "exec", bridge_, "nft", machine_rules(target, spec_.registries)});
    target_ = target;
  }
  if (target_.empty()) throw command_error("it has no IPv4 address outside 127.0.0.0/8 and 10.77.0.0/16");
  last_error_.clear();
} catch (const command_error& error) {
  // Unlike `fmt::print`, this does not throw if the disk is full.
  if (std::exchange(last_error_, error.what()) != error.what())
    std::fprintf(stderr, "Pods cannot reach this machine: %s\n", error.what());
}

} // namespace troupe::tools::local_cluster
