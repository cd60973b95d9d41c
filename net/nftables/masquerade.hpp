#pragma once
#include "net/nftables/transaction.hpp"
#include "policies/text/error.hpp"

namespace troupe::net::nftables {

/// Makes the table "troupe-<instance>-pods", in place of an earlier one, by which pods keep their own address towards
/// the cluster and have the node's towards the world. `pods` is the range of the node's own ones, `inside` are the
/// ranges of the cluster: pods of all nodes, services. Each is a dual-stack list, and they may overlap.
/// The table also keeps pods from sending VXLAN packets to nodes, which would accept the sender inside those packets.
[[nodiscard]] transaction masquerade(std::string_view instance, std::string_view bridge, std::string_view pods,
                                     const std::vector<std::string>& inside);
/// Whether the kernel has the complete table for each family of `pods`. Earlier releases wrote fewer chains. Blocks.
[[nodiscard]] error_or<bool> has_masquerade(std::string_view instance, std::string_view pods);
/// Removes it; fine if it is not there.
[[nodiscard]] transaction no_masquerade(std::string_view instance, std::string_view pods);

} // namespace troupe::net::nftables
