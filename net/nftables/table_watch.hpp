#pragma once
#include "net/nftables/transaction.hpp"
#include "policies/text/error.hpp"

namespace troupe::net::nftables {

/// Notices when another program flushes or replaces one of our tables. Loading a saved ruleset brings back a table
/// that looks complete but has outdated content, so this compares the handles that the kernel has assigned.
class table_watch {
public:
  /// We change the rules of `chain` only when we recreate the table. An empty name stands for all chains.
  table_watch(table_id table, std::string chain) : table_(std::move(table)), chain_(std::move(chain)) {}

  /// Call this after recreating the table. Blocks.
  void remember() { known_ = read_handles().value_or(std::vector<std::uint64_t>()); }
  /// Blocks.
  [[nodiscard]] error_or<bool> is_unchanged() const;

private:
  [[nodiscard]] error_or<std::vector<std::uint64_t>> read_handles() const;

  table_id table_;
  std::string chain_;
  std::vector<std::uint64_t> known_; ///< Of the table and of the chain's rules. Empty if there is no table.
};

} // namespace troupe::net::nftables
