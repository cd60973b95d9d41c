#include "policies/proxy/wireguard/device.hpp"
#include "policies/text/strings.hpp"

namespace troupe::policies::wireguard {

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

} // namespace troupe::policies::wireguard
