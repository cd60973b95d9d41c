#pragma once
#include "net/nftables/transaction.hpp"
#include "policies/proxy/interface/ruleset.hpp"
#include <string>
#include <string_view>

/// The table of nftables that enforces network policies.
///
///   hook forward → map `egress` (source) → chain out_<pod> → chains p<n>: accept or drop
///   hook forward → map `ingress` (destination) → chain in_<pod> → the same
///   hook input → as the first, for what pods send to their own node
///
/// These hooks come after the translation of a service's address, so they see the pods. What the node itself sends, as
/// probes, passes neither.
namespace troupe::net::policy_table {

struct table_config {
  std::string instance;
  std::string bridge;         ///< of the node's pods
  std::string pod_cidr;       ///< The dual-stack list for the node's pods; empty if unknown
  std::string dns_address;    ///< the node answers there, to every pod
  std::string cluster_cidr{}; ///< DNS servers in pods are subject to policies; empty: only the node's own is exempt
  std::vector<text::ip_family> families{text::ip_family::ipv4}; ///< Each has its own sets, maps and rules.
  /// The NFLOG group for dropped connections, which get the prefix "ingress" or "egress". 0 disables the log.
  std::uint16_t log_group = 0;
};

[[nodiscard]] nftables::table_id table_of(std::string_view instance);

/// Commands that carry out a change.
[[nodiscard]] nftables::transaction commands(const table_config& config, const policies::network_policy::change& what);

/// Returns how many rules the complete table has.
[[nodiscard]] std::size_t rule_count(const table_config& config, const policies::network_policy::layout& wanted);

} // namespace troupe::net::policy_table
