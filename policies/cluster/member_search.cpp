#include "policies/cluster/member_search.hpp"
#include "policies/text/digest.hpp"
#include "policies/text/ip.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

// While one of its links is missing, a control-plane node sends this text to the discovery group every two seconds,
// unless it has a loopback address:
//
//   troupe-member <first 16 hex digits of the SHA-256 of CLUSTER_ID/LINEAGE> <node ID> <address> <link port>
//
// The datagram is unauthenticated and gets no response. A member without a link to that node dials the address once,
// between its attempts at the known addresses, and the TLS handshake verifies the node. A member accepts 64 datagrams
// per second, and keeps four addresses for each node.
//
// `LINEAGE` is the highest `lineage` in `roster.json`, or 0. A restore or `troupe store recover` changes it, and a node
// learns it over a link. Until a worker has connected by itself, a restored cluster neither attracts nor dials it.

namespace troupe::policies::cluster {

std::string announcement_prefix(const std::string& cluster_id, std::int64_t lineage) {
  const auto digest = text::sha256_hex(fmt::format("{}/{}", cluster_id, lineage));
  return fmt::format("{}{} ", announcement_marker, digest.substr(0, 16));
}

std::string encode_announcement(std::string_view prefix, const member_announcement& announced) {
  return fmt::format("{}{} {} {}", prefix, announced.node, announced.address, announced.port);
}

std::optional<member_announcement> read_announcement(std::string_view prefix, std::string_view datagram,
                                                     std::string_view own_address) {
  if (!datagram.starts_with(prefix)) return std::nullopt;
  const auto words = text::split(datagram.substr(prefix.size()), ' '); // A later release may append fields.
  if (words.size() < 2 || !is_lan_address(words[1])) return std::nullopt;
  const auto node = text::parse_integer<std::uint64_t>(words[0]).value_or(0);
  if (node == 0) return std::nullopt;
  const auto address = text::parse_strict_ip(words[1]), own = text::parse_strict_ip(own_address);
  if (!address || !own || address->v6 != own->v6 || address->link_local() != own->link_local()) return std::nullopt;
  member_announcement out{node, address->to_string()};
  if (words.size() > 2) out.port = text::parse_integer<std::uint16_t>(words[2]).value_or(0);
  return out;
}

bool may_be_new_server(const node_record* known) {
  return !known || (!known->removed && !known->control_plane && known->placed && known->placed->generation == 1);
}

bool is_lan_address(std::string_view address) {
  const auto ip = text::parse_strict_ip(address);
  return ip && !ip->loopback() && !ip->unspecified() && !ip->multicast() && !ip->maps_ipv4();
}

std::string host_of_endpoint(std::string_view endpoint) {
  const auto host = endpoint.substr(0, endpoint.rfind(':'));
  return std::string(host.starts_with('[') ? host.substr(1, host.size() - 2) : host);
}

void dial_order::suggest(const node_record& node, const std::string& address) {
  constexpr std::size_t suggestions_max = 4;
  if (address == node.address || address == node.address_hint || std::ranges::count(suggested_, address) > 0) return;
  if (suggested_.size() == suggestions_max) suggested_.erase(suggested_.begin());
  suggested_.push_back(address);
}

std::string dial_order::next(const node_record& node, const std::set<std::string>& taken) {
  const auto is_taken = [&](const std::string& address) {
    return taken.contains(text::join_host_port(address, node.link_port));
  };
  auto known = node.candidate_addresses();
  std::erase_if(known, is_taken);
  std::erase_if(suggested_, is_taken);
  if (!suggested_.empty() && (std::exchange(may_try_suggestion_, false) || known.empty())) {
    auto address = std::move(suggested_.front());
    suggested_.erase(suggested_.begin());
    return address;
  }
  may_try_suggestion_ = true;
  return known.empty() ? std::string() : known[attempts_++ % known.size()];
}

} // namespace troupe::policies::cluster
