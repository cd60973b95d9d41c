#pragma once
#include "tools/chaos/administrator.hpp"
#include "tools/chaos/rollbacks.hpp"

namespace troupe::tools::chaos {

/// Returns whether any node may run a part of the control plane.
[[nodiscard]] bool is_placed_freely(const policies::chaos::scenario& spec);

/// Begins and ends the faults of a simulated run.
class fault_injector {
public:
  fault_injector(run_context& run, checker& checks, administrator& admin, maintenance& commands,
                 rollback_injector& rollbacks)
      : run_(run), checks_(checks), admin_(admin), maintenance_(commands), rollbacks_(rollbacks) {}

  void schedule();
  /// Begins a fault that only `heal` ends.
  void begin_lasting(const policies::chaos::fault& f);
  /// Ends all faults that are still active.
  void heal();

private:
  void set_fault(const policies::chaos::fault& f, bool on);
  void set_file_fault(const policies::chaos::fault& f, bool on);
  void set_host_fault(const policies::chaos::fault& f, bool on);
  void keep_killing(const policies::chaos::fault& f, std::uint64_t until_ms);
  void add_to_report(const policies::chaos::fault& f, std::uint64_t from_ms);
  void damage_file(std::uint64_t node);

  run_context& run_;
  checker& checks_;
  administrator& admin_;
  maintenance& maintenance_;
  rollback_injector& rollbacks_;
  std::uint64_t damaged_ = 0, damaged_ms_ = 0; ///< The node and the time of the last damage to a file
  std::map<std::pair<policies::chaos::fault_kind, std::uint64_t>, int> active_; ///< Counts by kind and node
};

} // namespace troupe::tools::chaos
