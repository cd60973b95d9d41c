#pragma once
#include "policies/api/object.hpp"
#include "policies/text/address.hpp"
#include <compare>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::policies::services {

/// Where traffic of a service port may go.
struct endpoint {
  ip_address address;
  std::uint16_t port = 0;
  auto operator<=>(const endpoint&) const = default;
};

/// Ready ones, or those that end but still serve if none is ready (KEP-1669). Both lists are sorted and unique.
struct backends {
  std::vector<endpoint> cluster; ///< on any node, or those that topology hints select
  std::vector<endpoint> local;   ///< on the given node
};

/// Label of an EndpointSlice that names its service.
inline constexpr std::string_view service_name_label = "kubernetes.io/service-name";
/// Returns the key of the Service that an EndpointSlice belongs to.
[[nodiscard]] api::object_key service_of_slice(const api::object& slice);

/// The endpoints of one Service in one family. The slices are parsed once, so a lookup costs only as much as its
/// result.
class backend_index {
public:
  /// Topology hints are followed only if `zone` is given. It is empty for a node without a zone.
  backend_index(const std::vector<api::object_ptr>& slices, std::string_view node,
                std::optional<std::string_view> zone = std::nullopt, ip_family family = ip_family::ipv4);
  /// The endpoints of one Service port, at most `count_max` in each list. Different nodes get different subsets.
  [[nodiscard]] backends of(std::string_view port_name, std::string_view protocol,
                            std::size_t count_max = std::numeric_limits<std::size_t>::max()) const;

private:
  struct slice_addresses {
    std::vector<ip_address> ready, ending, local_ready, local_ending;
    std::vector<ip_address> for_node, for_zone; ///< The ready endpoints with a hint for this node or its zone.
    bool all_have_node_hints = true, all_have_zone_hints = true;
  };
  std::vector<slice_addresses> slices_;
  /// By name and protocol: the port's number in each slice that has it, by the index of the slice.
  std::map<std::pair<std::string, std::string>, std::map<std::size_t, std::uint16_t>> ports_;
};

} // namespace troupe::policies::services
