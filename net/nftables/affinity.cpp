#include "net/nftables/affinity.hpp"
#include "policies/text/address.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <sstream>
#include <vector>

namespace troupe::net::nftables {

namespace {

struct entry {
  std::string key;
  lost_endpoint leads_to;
};

/// "10.0.0.1 . 10.96.0.9 . 80 timeout 3h expires 2h59m : 10.244.0.5 . 8080"
std::optional<entry> read_entry(const std::string& text) {
  std::istringstream in(text);
  std::vector<std::string> words;
  for (std::string w; in >> w;)
    words.push_back(w);
  auto colon = std::find(words.begin(), words.end(), ":");
  if (words.size() < 5 || words.end() - colon != 4) return std::nullopt;
  auto to = policies::services::parse_address(words[2]), was = policies::services::parse_address(colon[1]);
  auto to_port = text::parse_integer<std::uint16_t>(words[4]), was_port = text::parse_integer<std::uint16_t>(colon[3]);
  if (!to || !was || !to_port || !was_port) return std::nullopt;
  return entry{fmt::format("{} . {} . {}", words[0], words[2], words[4]), {false, *to, *to_port, {*was, *was_port}}};
}

} // namespace

std::set<lost_endpoint> lost_endpoints(const change& c) {
  std::set<lost_endpoint> out;
  for (auto& [f, before] : c.removed) {
    if (before.sticky_seconds == 0 || f.address.v6) continue;
    auto now = c.added.find(f);
    for (auto& e : before.endpoints)
      if (now == c.added.end() || now->second.sticky_seconds == 0 ||
          std::find(now->second.endpoints.begin(), now->second.endpoints.end(), e) == now->second.endpoints.end())
        out.insert({f.udp, f.address, f.port, e});
  }
  return out;
}

std::vector<std::string_view> listed_elements(std::string_view listing) {
  constexpr std::string_view begin = "elements = {";
  const auto at = listing.find(begin);
  if (at == std::string_view::npos) return {};
  listing.remove_prefix(at + begin.size());
  auto out = text::split(listing.substr(0, listing.find('}')), ',');
  for (auto& element : out)
    element = text::trim(element);
  return out;
}

std::string list_affinity(std::string_view table, bool udp) {
  return fmt::format("list map ip {} aff_{}", table, udp ? "udp" : "tcp");
}

std::string forget_affinity(std::string_view table, bool udp, std::string_view listing,
                            const std::set<lost_endpoint>& lost) {
  std::string keys;
  for (const auto element : listed_elements(listing)) {
    auto found = read_entry(std::string(element));
    if (!found) continue;
    auto exact = found->leads_to;
    exact.udp = udp;
    auto any = exact;
    any.address = {};
    if (lost.contains(exact) || lost.contains(any)) keys += (keys.empty() ? "" : ", ") + found->key;
  }
  if (keys.empty()) return {};
  return fmt::format("delete element ip {} aff_{} {{ {} }}\n", table, udp ? "udp" : "tcp", keys);
}

namespace {

constexpr std::string_view create_commands =
    "add map ip6 {0} to_{1} {{ type ipv6_addr : ipv6_addr; flags dynamic, timeout; }}\n"
    "add map ip6 {0} port_{1} {{ type ipv6_addr : inet_service; flags dynamic, timeout; }}\n"
    "add chain ip6 {0} learn_{1}\n"
    "add rule ip6 {0} learn_{1} meta l4proto {2} update @to_{1} {{ ip6 saddr timeout {3}s : ip6 daddr }} "
    "update @port_{1} {{ ip6 saddr timeout {3}s : {2} dport }}\n"
    "add chain ip6 {0} recall_{1}\n"
    "add rule ip6 {0} recall_{1} meta l4proto {2} dnat to ip6 saddr map @to_{1} : ip6 saddr map @port_{1}\n";

} // namespace

std::string client_maps::name() const {
  return fmt::format("{}_{:x}_{}_{}", owner.udp ? "udp" : "tcp", owner.address.number(), owner.port, seconds);
}

std::string client_maps::create(std::string_view table) const {
  return fmt::format(create_commands, table, name(), owner.udp ? "udp" : "tcp", seconds);
}

std::string client_maps::destroy(std::string_view table) const {
  std::string out;
  for (const auto* chain : {"learn", "recall"})
    out += fmt::format("flush chain ip6 {0} {1}_{2}\ndelete chain ip6 {0} {1}_{2}\n", table, chain, name());
  return out + fmt::format("delete map ip6 {0} to_{1}\ndelete map ip6 {0} port_{1}\n", table, name());
}

std::string client_maps::list(std::string_view table) const {
  return fmt::format("list map ip6 {} to_{}", table, name());
}

std::string client_maps::forget(std::string_view table, std::string_view listing,
                                const std::set<ip_address>& lost) const {
  std::vector<std::string_view> clients;
  // An element looks like "fd00::1 timeout 3h expires 2h59m : fd00:10:244::5".
  for (const auto element : listed_elements(listing)) {
    const auto endpoint = text::parse_strict_ip(element.substr(element.rfind(' ') + 1));
    if (endpoint && lost.contains(*endpoint)) clients.push_back(element.substr(0, element.find(' ')));
  }
  if (clients.empty()) return {};
  return fmt::format("delete element ip6 {0} to_{1} {{ {2} }}\ndelete element ip6 {0} port_{1} {{ {2} }}\n", table,
                     name(), text::join(clients, ", "));
}

std::set<client_maps> client_maps_of(const std::map<frontend, balance>& frontends) {
  std::set<client_maps> out;
  for (const auto& [front, to] : frontends)
    if (front.address.v6 && !front.inside && to.sticky_seconds > 0) out.insert({front, to.sticky_seconds});
  return out;
}

std::map<client_maps, std::set<ip_address>> lost_addresses(const change& c) {
  std::map<client_maps, std::set<ip_address>> out;
  const auto destroyed = [&](const client_maps& maps) {
    const auto now = c.added.find(maps.owner);
    return c.removed.contains(maps.owner) && (now == c.added.end() || now->second.sticky_seconds != maps.seconds);
  };
  for (const auto& [front, before] : c.removed) {
    const client_maps maps{{front.udp, false, front.address, front.port}, before.sticky_seconds};
    if (!front.address.v6 || maps.seconds == 0 || destroyed(maps)) continue;
    const auto now = c.added.find(front);
    for (const auto& each : before.endpoints)
      if (now == c.added.end() || !std::ranges::binary_search(now->second.endpoints, each))
        out[maps].insert(each.address);
  }
  return out;
}

namespace {

std::vector<std::string_view> elements_of_map(std::string_view listing, const std::string& name) {
  const auto at = listing.find("map " + name + " {");
  if (at == std::string_view::npos) return {};
  return listed_elements(listing.substr(at, listing.find('}', at) - at));
}

/// Returns null unless the frontend is sticky and has an endpoint at `address`, for clients inside or outside.
const endpoint* sticky_endpoint(const std::map<frontend, balance>& frontends, frontend front,
                                const ip_address& address) {
  for (const bool inside : {false, true}) {
    front.inside = inside;
    const auto found = frontends.find(front);
    if (found == frontends.end() || found->second.sticky_seconds == 0) continue;
    for (const auto& each : found->second.endpoints)
      if (each.address == address) return &each;
  }
  return nullptr;
}

} // namespace

std::string restore_affinity(std::string_view table, std::string_view listing,
                             const std::map<frontend, balance>& frontends) {
  std::map<std::string, std::vector<std::string>> kept;
  for (const bool udp : {false, true}) {
    const std::string name = udp ? "aff_udp" : "aff_tcp";
    for (const auto element : elements_of_map(listing, name)) {
      const auto found = read_entry(std::string(element));
      if (!found) continue;
      frontend front{udp, false, found->leads_to.address, found->leads_to.port};
      if (!frontends.contains(front)) front.address = ip_address::any(ip_family::ipv4); // It may be a node port.
      const auto* target = sticky_endpoint(frontends, front, found->leads_to.was.address);
      if (target && *target == found->leads_to.was) kept[fmt::format("ip {} {}", table, name)].emplace_back(element);
    }
  }
  for (const auto& maps : client_maps_of(frontends))
    for (const auto element : elements_of_map(listing, "to_" + maps.name())) {
      const auto value_at = element.rfind(' ') + 1;
      const auto address = text::parse_strict_ip(element.substr(value_at));
      const auto* target = address ? sticky_endpoint(frontends, maps.owner, *address) : nullptr;
      if (!target) continue;
      kept[fmt::format("ip6 {} to_{}", table, maps.name())].emplace_back(element);
      kept[fmt::format("ip6 {} port_{}", table, maps.name())].push_back(
          fmt::format("{}{}", element.substr(0, value_at), target->port));
    }
  std::string out;
  for (const auto& [name, clients] : kept)
    out += fmt::format("add element {} {{ {} }}\n", name, text::join(clients, ", "));
  return out;
}

} // namespace troupe::net::nftables
