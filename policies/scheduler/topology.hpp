#pragma once
#include "policies/scheduler/pod_counts.hpp"
#include <cstdint>
#include <vector>

namespace troupe::policies::scheduling {

/// The values that a label has on the nodes, as small numbers: the domains of a topology.
struct topology {
  static constexpr std::int32_t none = -1;
  std::vector<std::int32_t> domains; ///< by the slot of the node; `none` where there is no node, or no such label
  std::int32_t size = 0;             ///< number of domains

  [[nodiscard]] std::int32_t of(std::size_t slot) const noexcept {
    return slot < domains.size() ? domains[slot] : none;
  }
};

/// Numbers of pods, or weights, by domain.
struct domain_counts {
  const topology* where = nullptr;
  std::vector<std::int64_t> counts;

  explicit domain_counts(const topology& t) : where(&t), counts(static_cast<std::size_t>(t.size)) {}
  /// Adds pods of nodes, each `times`.
  void add(const pods_by_node& pods, std::int64_t times = 1);
  void add_at(std::size_t slot, std::int64_t amount);
  /// Zero where the node is in no domain.
  [[nodiscard]] std::int64_t at(std::size_t slot) const noexcept;
};

} // namespace troupe::policies::scheduling
