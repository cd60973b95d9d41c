#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/node_record.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include <map>
#include <set>

/// What nodes tell each other about their WireGuard devices.
namespace troupe::policies::wireguard {

using network::ip_address;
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
  ip_address address, external_address; ///< Unspecified if unknown
  bool control_plane = false, ready = true;
  announcement announced;
  std::optional<subnet> secondary_pods{}; ///< In a dual-stack cluster
};
using member_map = std::map<node_id, member>;

/// Returns the members of the cluster that have announced a key. The pod CIDR comes from the node's record, which the
/// node cannot change, and not from its Node object.
[[nodiscard]] member_map members_of(const std::vector<cluster::node_record>& records, const api::object_table& nodes,
                                    std::string_view cluster_cidrs = {});

} // namespace troupe::policies::wireguard
