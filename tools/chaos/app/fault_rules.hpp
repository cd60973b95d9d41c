#pragma once
#include "net/nftables/transaction.hpp"
#include "policies/diagnostics/chaos/app/order.hpp"
#include "policies/text/error.hpp"

namespace troupe::tools::chaos::app {

/// Returns the table for a `partition`, `loss` or `dns` fault in a pod's network namespace. Its rules stop matching
/// after the fault's duration, even if the table is never deleted.
[[nodiscard]] net::nftables::transaction network_rules(const policies::chaos::app::order& fault,
                                                       const std::string& table);

/// Returns the table with which a node of a local cluster drops all packets from these MAC addresses.
[[nodiscard]] net::nftables::transaction node_partition_rules(const std::vector<std::string>& senders,
                                                              const std::string& table);

/// Deletes such a table, and returns the number of packets that it has hit. Blocks.
[[nodiscard]] error_or<std::int64_t> remove_fault_table(const std::string& table);

} // namespace troupe::tools::chaos::app
