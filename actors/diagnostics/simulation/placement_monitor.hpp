#pragma once
#include "policies/framework/node_record.hpp"
#include <map>
#include <vector>

namespace troupe::actors::simulation {

class world;

/// Checks the invariants of placement for every change of a node record, whichever code has written it. Each process
/// is followed by itself, because a restore or a copy of a disk starts one with older records.
class placement_monitor {
public:
  /// Throws `invariant_violation`. Call it after each step.
  void check(const world& hosts);

private:
  struct replica_view {
    std::uint64_t life = 0;
    std::int64_t revision = 0;
    std::vector<std::int64_t> record_revisions{};
    std::vector<policies::cluster::node_record> records{};
  };

  std::map<std::uint64_t, replica_view> replicas_; ///< By node
};

} // namespace troupe::actors::simulation
