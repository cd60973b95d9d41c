#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <map>
#include <set>

/// What nodes tell each other about their WireGuard devices.
namespace troupe::policies::wireguard {

using network::ipv4;
using network::subnet;
using node_id = std::uint64_t;

inline constexpr std::string_view announcement_annotation = "troupe.dev/wireguard";

struct announcement {
  std::string public_key;
  std::set<node_id> connected{}; ///< The nodes whose packets arrive without a relay
  bool operator==(const announcement&) const = default;
};

[[nodiscard]] std::string encode(const announcement& announced);
/// Returns nothing unless the text has a valid key.
[[nodiscard]] std::optional<announcement> decode_announcement(std::string_view input);

struct member {
  std::string name;
  subnet pods;
  ipv4 address = 0, external_address = 0; ///< 0 if unknown
  bool control_plane = false, ready = true;
  announcement announced;
};
using member_map = std::map<node_id, member>;

/// Returns the members of the cluster that have announced a key. The pod CIDR comes from the node's record, which the
/// node cannot change, and not from its Node object.
[[nodiscard]] member_map members_of(const std::vector<cluster::node_record>& records, const api::object_table& nodes);

} // namespace troupe::policies::wireguard
