#include "net/nftables/affinity.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::net::nftables {

namespace {

/// Reads an element of an `affinity_map`.
lost_endpoint route_of(const element& client, bool udp) {
  const auto port = [](const value& part) { return static_cast<std::uint16_t>(part.number); };
  return {
      udp, client.key.at(1).address(), port(client.key.at(2)), {client.data.at(0).address(), port(client.data.at(1))}};
}

add_set dynamic_map(std::string name, operands key, operands data) {
  return {.name = std::move(name),
          .key = std::move(key),
          .data = std::move(data),
          .has_timeouts = true,
          .is_dynamic = true};
}

} // namespace

add_set affinity_map(bool udp) {
  auto out = dynamic_map(per_protocol("aff", udp), {field::ip_saddr, field::ip_daddr, port_field(udp)},
                         {field::ip_daddr, port_field(udp)});
  out.size = 262144;
  return out;
}

std::string learn_chain_name(bool udp, std::uint32_t seconds) {
  return fmt::format("{}_{}", per_protocol("learn", udp), seconds);
}

transaction learn_chain(const std::string& table, bool udp, std::uint32_t seconds) {
  const auto clients = affinity_map(udp);
  // An entry that is there keeps its endpoint and lives on.
  const update_set remember{clients.name,
                            {field::ip_saddr, field::original_ip_daddr, field::original_dport},
                            {field::ip_daddr, field::dport},
                            std::chrono::seconds(seconds)};
  // With a single protocol, `nft list` would omit this match, and its output would not load again.
  const match has_ports{field::l4proto, {interval(proto_tcp), interval(proto_udp)}};
  table_writer out({table_family::ip, table});
  out.chain(learn_chain_name(udp, seconds), {}, {{has_ports, remember}});
  return out.take();
}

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

transaction forget_affinity(const std::string& table, bool udp, const std::vector<element>& clients,
                            const std::set<lost_endpoint>& lost) {
  delete_elements forgotten{affinity_map(udp).name, {}};
  for (const auto& client : clients) {
    const auto exact = route_of(client, udp);
    auto any = exact;
    any.address = {};
    if (lost.contains(exact) || lost.contains(any)) forgotten.elements.push_back(client);
  }
  if (forgotten.elements.empty()) return {};
  return {{{{table_family::ip, table}, std::move(forgotten)}}};
}

std::string client_maps::name() const {
  return fmt::format("{}_{:x}_{}_{}", owner.udp ? "udp" : "tcp", owner.address.number(), owner.port, seconds);
}

add_set client_maps::addresses() const { return dynamic_map("to_" + name(), {field::ip6_saddr}, {field::ip6_daddr}); }

add_set client_maps::ports() const {
  return dynamic_map("port_" + name(), {field::ip6_saddr}, {port_field(owner.udp)});
}

transaction client_maps::create(const std::string& table) const {
  table_writer out({table_family::ip6, table});
  statements learn{is_protocol(owner.udp)};
  for (const auto& map : {addresses(), ports()}) {
    out.add(map);
    learn.emplace_back(update_set{map.name, map.key, map.data, std::chrono::seconds(seconds)});
  }
  const destination_nat recall{ip_family::ipv6, {field::ip6_saddr}, addresses().name, ports().name};
  out.chain("learn_" + name(), {}, {learn});
  out.chain("recall_" + name(), {}, {{is_protocol(owner.udp), recall}});
  return out.take();
}

transaction client_maps::destroy(const std::string& table) const {
  table_writer out({table_family::ip6, table});
  for (const auto* prefix : {"learn_", "recall_"}) {
    out.add(flush_chain{prefix + name()});
    out.add(delete_chain{prefix + name()});
  }
  for (const auto& map : {addresses(), ports()})
    out.add(delete_set{map.name});
  return out.take();
}

transaction client_maps::forget(const std::string& table, const std::vector<element>& clients,
                                const std::set<ip_address>& lost) const {
  auto forgotten = clients;
  std::erase_if(forgotten, [&](const element& client) { return !lost.contains(client.data.at(0).address()); });
  if (forgotten.empty()) return {};
  table_writer out({table_family::ip6, table});
  for (const auto& map : {addresses(), ports()})
    out.add(delete_elements{map.name, forgotten});
  return out.take();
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

transaction restore_affinity(const table_id& table, const client_reader& read,
                             const std::map<frontend, balance>& frontends) {
  if (std::ranges::none_of(frontends, [](const auto& each) { return each.second.sticky_seconds > 0; })) return {};
  std::map<std::string, std::vector<element>> kept;
  for (const bool udp : {false, true}) {
    if (table.family != table_family::ip) break;
    const auto map = affinity_map(udp);
    for (const auto& client : read(map)) {
      const auto route = route_of(client, udp);
      frontend front{udp, false, route.address, route.port};
      if (!frontends.contains(front)) front.address = ip_address::any(ip_family::ipv4); // It may be a node port.
      const auto* target = sticky_endpoint(frontends, front, route.was.address);
      if (target && *target == route.was) kept[map.name].push_back(client);
    }
  }
  for (const auto& maps : client_maps_of(frontends))
    for (const auto& client : read(maps.addresses())) {
      const auto* target = sticky_endpoint(frontends, maps.owner, client.data.at(0).address());
      if (!target) continue;
      kept[maps.addresses().name].push_back(client);
      kept[maps.ports().name].emplace_back(client).data = {value::port(target->port)};
    }
  table_writer out(table);
  for (auto& [name, clients] : kept)
    out.add(add_elements{name, std::move(clients)});
  return out.take();
}

} // namespace troupe::net::nftables
