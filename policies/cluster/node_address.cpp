#include "policies/cluster/node_address.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <limits>
#include <tuple>
#include <utility>

namespace troupe::policies::cluster {

namespace {

constexpr auto unranked = std::numeric_limits<std::uint64_t>::max();

bool is_placeholder(std::string_view address) {
  const auto parsed = text::parse_strict_ip(address);
  return !parsed || parsed->loopback();
}

/// The virtual IP, pool addresses and the cluster DNS address are single addresses without a preferred lifetime.
bool can_be_node_address(const host_address& a) {
  const bool is_virtual = a.deprecated && a.bits == a.ip.bits();
  return !is_virtual && !a.temporary && !a.ip.loopback() && !(a.ip.v6 && a.ip.link_local()) &&
         !a.interface.starts_with("tr-");
}

/// Such a network usually ends inside the machine, so its address is used only if a route or a flag selects it.
bool is_internal_interface(std::string_view name) {
  constexpr std::string_view prefixes[] = {"cni",          "docker", "veth",    "virbr",       "podman",
                                           "lxcbr",        "lxdbr",  "incusbr", "flannel",     "cilium",
                                           "vxlan.calico", "tunl",   "kube-",   "nodelocaldns"};
  constexpr std::size_t docker_bridge_length = 15; // "br-" and 12 digits of the network's ID
  return name == "lo" || (name.starts_with("br-") && name.size() == docker_bridge_length) ||
         std::ranges::any_of(prefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

bool serves_route(const host_network& host, const host_address& a, const default_route& route) {
  if (route.family != a.ip.family()) return false;
  if (route.interface == a.interface || route.source == a.ip) return true;
  // With unnumbered uplinks (RFC 8950), the host's address is on the loopback interface.
  return a.interface == "lo" && std::ranges::none_of(host.addresses, [&](const host_address& other) {
           return other.interface == route.interface && other.ip.family() == route.family && !other.ip.link_local();
         });
}

/// Orders by carrier and metric, and then prefers the route's source address and the subnet of its gateway.
std::tuple<bool, std::uint64_t, bool, bool> default_route_rank(const host_network& host, const host_address& a) {
  std::tuple<bool, std::uint64_t, bool, bool> best{true, unranked, true, true};
  for (const auto& route : host.default_routes)
    if (serves_route(host, a, route))
      best = std::min(best, {!a.has_carrier, route.metric, route.source != a.ip, !a.cidr().contains(route.gateway)});
  return best;
}

/// Returns the position of the first peer that the address leads to. The kernel prefers temporary source addresses,
/// which stand for the stable one in their subnet.
std::uint64_t peer_route_rank(const host_network& host, const host_address& a) {
  for (std::size_t i = 0; i < host.peer_routes.size(); ++i) {
    const auto* source = host.find(host.peer_routes[i].source.to_string());
    if (source && (source == &a || (source->temporary && source->cidr().contains(a.ip)))) return i;
  }
  return unranked;
}

/// Nodes on the same machine change their addresses together, so they give no reason to keep one.
bool has_remote_peers(const host_network& host, const address_request& request) {
  return std::ranges::any_of(request.peers,
                             [&](auto& peer) { return !peer.loopback() && !host.find(peer.to_string()); });
}

/// `other` is the node's address in the other family, or null.
const host_address* best_address(const host_network& host, const address_request& request, text::ip_family family,
                                 const host_address* other) {
  const bool has_peers = has_remote_peers(host, request);
  const auto home = has_peers ? network::parse_subnet(request.subnet) : std::nullopt;
  const auto* recorded = has_peers ? host.find(request.recorded) : nullptr;
  const auto* current = host.find(services::item_for(family, request.current));
  const auto is_eligible = [&](const host_address& a) {
    if (a.ip.family() != family || !can_be_node_address(a)) return false;
    // A known address is tentative again whenever its link comes up, and deprecated while its router is away.
    const bool is_known = &a == recorded || &a == current;
    if ((a.tentative || (a.deprecated && a.ip.v6)) && !is_known) return false;
    if (!request.interface.empty()) return a.interface == request.interface;
    return is_known || !is_internal_interface(a.interface) || std::get<1>(default_route_rank(host, a)) != unranked ||
           std::ranges::any_of(request.peers, [&](const auto& peer) { return a.cidr().contains(peer); });
  };
  const auto rank = [&](const host_address& a) {
    return std::tuple(a.ip.link_local() && peer_route_rank(host, a) == unranked, a.deprecated && a.ip.v6,
                      !(home && home->contains(a.ip)), &a != recorded, !(other && other->interface == a.interface),
                      has_peers || request.recorded.empty() ? peer_route_rank(host, a) : unranked,
                      default_route_rank(host, a), &a != current, !a.has_carrier);
  };
  const host_address* best = nullptr;
  for (const auto& a : host.addresses)
    if (is_eligible(a) && (!best || rank(a) < rank(*best))) best = &a;
  return best;
}

/// The route to the cluster falls back to the default route while a VPN or a second interface is down. An address
/// that is chosen then must not replace the saved subnet.
std::string subnet_after(const host_network& host, const address_request& request, const host_address* chosen) {
  if (!chosen || chosen->ip.link_local()) return request.subnet;
  const bool is_settled =
      !request.given.empty() || !request.interface.empty() || !has_remote_peers(host, request) ||
      std::ranges::any_of(request.peers, [&](const auto& peer) { return chosen->cidr().contains(peer); });
  if (is_settled) return to_text(chosen->cidr());
  if (!request.subnet.empty()) return request.subnet;
  const auto recorded = text::parse_strict_ip(request.recorded);
  const bool has_left = recorded && !recorded->loopback() && !chosen->cidr().contains(*recorded);
  return to_text(has_left ? network::single_address(*recorded) : chosen->cidr());
}

} // namespace

const host_address* host_network::find(std::string_view address) const {
  const auto parsed = text::parse_strict_ip(address);
  const auto found = std::ranges::find_if(addresses, [&](const auto& each) { return each.ip == parsed; });
  return found == addresses.end() ? nullptr : &*found;
}

address_choice choose_addresses(const host_network& host, const address_request& request) {
  const auto address_in = [&](text::ip_family family, std::string_view other) {
    if (auto given = services::item_for(family, request.given); !given.empty()) return given;
    const auto* best = best_address(host, request, family, host.find(other));
    return best ? best->ip.to_string() : std::string();
  };
  address_choice out;
  out.primary = address_in(request.families.at(0), request.given);
  if (request.families.size() > 1) out.secondary = address_in(request.families[1], out.primary);
  if (out.primary.empty()) out.primary = request.families[0] == text::ip_family::ipv6 ? "::1" : "127.0.0.1";
  if (is_placeholder(out.secondary)) out.secondary.clear();
  out.subnet = subnet_after(host, request, host.find(out.primary));
  return out;
}

std::string address_problem(const host_network& host, const address_request& request) {
  for (const auto family : request.families) {
    const auto address = services::item_for(family, request.current);
    const bool is_given = !services::item_for(family, request.given).empty();
    if (!is_placeholder(address) && !host.find(address))
      return fmt::format("no active interface of this host has {} {}",
                         is_given ? "the --node-ip" : "the node's address", address);
    if (!is_placeholder(address) || is_given || family != request.families.front()) continue;
    if (!request.interface.empty())
      return fmt::format("--node-interface {} does not exist, is down, or has no {} address", request.interface,
                         text::name_of(family));
    if (has_remote_peers(host, request)) return fmt::format("this host has no {} address", text::name_of(family));
  }
  return {};
}

std::string address_tracker::update(const host_network& host, const address_request& request,
                                    std::chrono::nanoseconds now) {
  if (const auto* own = host.find(services::primary_item(request.current))) interface_ = own->interface;
  const auto choice = choose_addresses(host, request);
  std::optional<std::chrono::seconds> delay;
  for (const auto family : request.families) {
    const auto before = services::item_for(family, request.current);
    const auto* after = host.find(services::item_for(family, choice.list()));
    // A link-local address means that DHCP has not responded yet.
    const bool is_usable = after && (!after->ip.link_local() || is_placeholder(before));
    if (!is_usable && family == request.families.front() && choice.primary != before) break;
    if (!is_usable || after->ip.to_string() == before) continue;
    const bool replaces = is_placeholder(before) || (!host.find(before) && after->interface == interface_);
    if (!delay) delay = replaces ? replacement_delay : move_delay;
  }
  const auto wanted = delay ? choice.list() : std::string();
  if (std::exchange(candidate_, wanted) != wanted) since_ = now;
  return delay && now - since_ >= *delay ? candidate_ : std::string();
}

} // namespace troupe::policies::cluster
