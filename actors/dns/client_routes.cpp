#include "actors/dns/client_routes.hpp"
#include "net/netlink/address.hpp"
#include "net/netlink/route.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::dns {

const std::vector<policies::services::client_route>& client_routes::at(std::chrono::steady_clock::time_point now) {
  if (now < expiry_) return routes_;
  expiry_ = now + std::chrono::milliseconds(100);
  const auto table = net::netlink::routes();
  const auto assigned = net::netlink::addresses();
  if (!table || !assigned) {
    const auto& error = table ? assigned.error().message() : table.error().message();
    if (std::exchange(error_, error) != error) spdlog::error("dns: routes_unreadable error={:?}", error);
    return routes_;
  }
  error_.clear();
  std::set<std::uint32_t> uplinks{0}; // Zero stands for several next hops.
  for (const auto& each : *assigned)
    if (each.ip == node_address_) uplinks.insert(each.index);
  for (const auto& route : *table)
    if (route.bits == 0) uplinks.insert(route.index);
  routes_.clear();
  for (const auto& route : *table)
    routes_.push_back({{route.to, route.bits}, route.via, uplinks.contains(route.index)});
  return routes_;
}

} // namespace troupe::actors::dns
