#include "policies/proxy/wireguard/mesh.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::wireguard {

namespace {

constexpr std::size_t key_bytes = 32;

ip_address external_address_of(corev1::node node) {
  for (const auto entry : node.status().addresses())
    if (entry.type() == "ExternalIP")
      if (const auto address = services::parse_address(entry.address())) return *address;
  return {};
}

} // namespace

std::string encode(const announcement& announced) {
  const api::json::array connected(announced.connected.begin(), announced.connected.end());
  return api::json::serialize(api::json::object{{"publicKey", announced.public_key}, {"connected", connected}});
}

std::optional<announcement> decode_announcement(std::string_view input) {
  boost::system::error_code error;
  const auto document = api::json::parse(input, error);
  if (error || !document.is_object()) return std::nullopt;
  announcement out{std::string(api::string_at(document.get_object(), {"publicKey"}))};
  // The key becomes an argument of `wg`, and one invalid key would make it reject all peers.
  if (text::decode_base64_strict(out.public_key).value_or("").size() != key_bytes) return std::nullopt;
  if (const auto* connected = api::array_at(document.get_object(), {"connected"}))
    for (const auto& id : *connected)
      if (id.is_int64()) out.connected.insert(static_cast<node_id>(id.get_int64()));
  return out;
}

member_map members_of(const std::vector<cluster::node_record>& records, const api::object_table& nodes,
                      std::string_view cluster_cidrs) {
  member_map out;
  for (const auto& record : records) {
    const auto object = nodes.find({"", record.name});
    const auto pods = network::parse_subnets(network::node_cidrs(cluster_cidrs, record.pod_cidr));
    if (!record.has(cluster::component::kubelet) || !object || pods.empty()) continue;
    const corev1::node node(*object);
    auto announced = decode_announcement(node.annotations()[announcement_annotation]);
    if (!announced) continue;
    out[record.id] = {.name = record.name,
                      .pods = pods[0],
                      .address = services::parse_address(record.address).value_or(ip_address()),
                      .external_address = external_address_of(node),
                      .control_plane = record.control_plane,
                      .ready = api::is_condition_true(node.status().conditions(), "Ready"),
                      .announced = std::move(*announced),
                      .secondary_pods = pods.size() > 1 ? std::optional(pods[1]) : std::nullopt};
  }
  return out;
}

device_state parse_dump(std::string_view dump) {
  constexpr std::size_t device_fields = 4, peer_fields = 8;
  device_state out;
  for (const auto line : text::split(dump, '\n')) {
    const auto fields = text::split(line, '\t');
    if (fields.size() == device_fields) {
      out.public_key = fields[1];
      out.port = text::parse_integer<std::uint16_t>(fields[2]).value_or(0);
    } else if (fields.size() == peer_fields) {
      auto& found = out.peers[std::string(fields[0])];
      found.endpoint = fields[2];
      for (const auto item : text::split(fields[3], ','))
        if (const auto cidr = network::parse_subnet(item)) found.allowed.insert(*cidr);
      found.received_bytes = text::parse_integer<std::uint64_t>(fields[5]).value_or(0);
    }
  }
  return out;
}

std::vector<std::string> peer_changes(const peer_map& present, const peer_map& wanted) {
  std::vector<std::string> out;
  for (const auto& [key, each] : present)
    if (!wanted.contains(key)) out.insert(out.end(), {"peer", key, "remove"});
  for (const auto& [key, each] : wanted) {
    const auto before = present.find(key);
    const bool is_new = before == present.end();
    const bool moves = !each.endpoint.empty() && (is_new || before->second.endpoint != each.endpoint);
    if (!is_new && !moves && before->second.allowed == each.allowed) continue;
    std::vector<std::string> allowed;
    for (const auto& cidr : each.allowed)
      allowed.push_back(network::to_text(cidr));
    // The keepalive holds NAT mappings open while Troupe is stopped and sends no probes.
    out.insert(out.end(), {"peer", key, "persistent-keepalive", "25", "allowed-ips", text::join(allowed, ",")});
    if (moves) out.insert(out.end(), {"endpoint", each.endpoint});
  }
  return out;
}

namespace {

/// WireGuard repeats a handshake every 5 seconds.
constexpr std::chrono::seconds endpoint_attempt{8};

bool are_connected(const member_map& members, node_id a, node_id b) {
  return members.at(a).announced.connected.contains(b) && members.at(b).announced.connected.contains(a);
}

std::ptrdiff_t connection_count(const member_map& members, node_id id) {
  return std::ranges::count_if(members, [&](const auto& other) { return are_connected(members, id, other.first); });
}

/// A relay decrypts the traffic, so control-plane nodes come first.
std::optional<node_id> next_hop(const member_map& members, node_id from, node_id to) {
  if (are_connected(members, from, to)) return to;
  for (const bool control_plane : {true, false})
    for (const auto& [id, relay] : members)
      if (relay.control_plane == control_plane && are_connected(members, from, id) && are_connected(members, id, to))
        return id;
  return std::nullopt;
}

/// Alternates between the addresses of a peer that does not respond.
std::string endpoint_to_try(const member& self, const member& other, monotonic_time silence) {
  std::vector<ip_address> candidates{other.external_address, other.address};
  // Nodes behind the same NAT share its external address, and nodes at different sites may share a private address.
  std::erase_if(candidates, [&](const ip_address& each) {
    return each.unspecified() || each == self.address || each == self.external_address;
  });
  if (candidates.empty()) return {};
  const auto address = candidates[static_cast<std::size_t>(silence / endpoint_attempt) % candidates.size()];
  return text::join_host_port(address.to_string(), services::wireguard_port);
}

} // namespace

void mesh::observe(const member_map& members, const device_state& device, monotonic_time now) {
  std::erase_if(peers_, [&](const auto& each) { return !members.contains(each.first); });
  for (const auto& [id, other] : members) {
    // The device cannot have its own key as a peer.
    if (id == self_ || other.announced.public_key == device.public_key) {
      peers_.erase(id);
      continue;
    }
    const auto present = device.peers.find(other.announced.public_key);
    const auto received = present == device.peers.end() ? 0 : present->second.received_bytes;
    // After a restart of the process, the node's last announcement shows which sessions were in use.
    const bool resumes = received > 0 && members.at(self_).announced.connected.contains(id);
    const auto& key = other.announced.public_key;
    auto& seen = peers_.try_emplace(id, history{received, resumes, now, now, key}).first->second;
    if (seen.public_key != key) seen = history{received, false, seen.last_packet, seen.last_path, key};
    if (received > seen.received_bytes) {
      seen.connected = true;
      seen.last_packet = now;
    }
    if (received == 0 || now - seen.last_packet >= peer_timeout) seen.connected = false;
    seen.received_bytes = received;
  }
}

std::string mesh::endpoint_for(const member_map& members, const std::vector<node_id>& claimants,
                               monotonic_time now) const {
  if (std::ranges::any_of(claimants, [&](node_id id) { return peers_.at(id).connected; })) return {};
  // Only the owner of the key can complete a handshake, so each node gets a turn for both of its addresses.
  const auto chosen = claimants[static_cast<std::size_t>(now / (2 * endpoint_attempt)) % claimants.size()];
  return endpoint_to_try(members.at(self_), members.at(chosen), now - peers_.at(chosen).last_packet);
}

mesh_plan mesh::plan(member_map members, const device_state& device, monotonic_time now) {
  auto& self = members[self_];
  observe(members, device, now);
  // The node's own observations replace its stored announcement, so that failover works while the API is down.
  self.announced = {device.public_key};
  for (const auto& [id, seen] : peers_)
    if (seen.connected) self.announced.connected.insert(id);
  const auto own_connections = connection_count(members, self_);

  mesh_plan out;
  out.announced = self.announced;
  std::map<std::string, std::vector<node_id>> claimants;
  for (const auto& [id, each] : members)
    claimants[each.announced.public_key].push_back(id);
  for (const auto& [id, each] : members)
    if (claimants.at(each.announced.public_key).size() > 1) out.key_conflicts.push_back(each.name);
  for (auto& [id, seen] : peers_) {
    const auto& other = members.at(id);
    // Nodes that announce the same key share one peer, so a copied key cannot displace its owner.
    auto& wanted = out.peers[other.announced.public_key];
    wanted.allowed.insert(network::single_address(probe_address(other.pods)));
    out.probes.push_back(probe_address(other.pods));
    wanted.endpoint = endpoint_for(members, claimants.at(other.announced.public_key), now);

    const auto hop = next_hop(members, self_, id);
    const auto& via = members.at(hop.value_or(id));
    auto& allowed = out.peers[via.announced.public_key].allowed;
    allowed.insert(other.pods);
    if (other.secondary_pods) allowed.insert(*other.secondary_pods);
    if (&via != &other) out.relays[other.name] = via.name;
    if (hop || !other.ready) seen.last_path = now;
    // The end with fewer connections reports the failure, so one isolated node does not mark all others.
    if (now - seen.last_path >= peer_timeout && own_connections <= connection_count(members, id))
      out.unreachable.push_back(other.name);
  }
  return out;
}

} // namespace troupe::policies::wireguard
