#pragma once
#include "policies/text/ip.hpp"
#include <string>
#include <string_view>
#include <vector>

namespace troupe::net::nftables {

/// The table of `masquerade`: "troupe-<instance>-pods".
[[nodiscard]] std::string masquerade_table(std::string_view instance);

/// Commands that make a table, in place of an earlier one, by which pods keep their own address towards the cluster
/// and have the node's towards the world. `pods` is the range of the node's own ones, `inside` are the ranges of the
/// cluster: pods of all nodes, services. Each is a dual-stack list, and they may overlap.
/// The table also keeps pods from sending VXLAN packets to nodes, which would accept the sender inside those packets.
[[nodiscard]] std::string masquerade(std::string_view instance, std::string_view bridge, std::string_view pods,
                                     const std::vector<std::string>& inside);
/// Whether the listing has the complete table for a family. Earlier releases wrote fewer chains.
[[nodiscard]] bool has_masquerade(std::string_view listing, std::string_view instance, text::ip_family family);
/// Commands that remove it; fine if it is not there.
[[nodiscard]] std::string no_masquerade(std::string_view instance, std::string_view pods);

} // namespace troupe::net::nftables
