#pragma once
#include "policies/diagnostics/chaos/tiny_limits.hpp"
#include "tools/chaos/administrator.hpp"
#include "tools/chaos/disturb.hpp"
#include "tools/chaos/liveness.hpp"
#include "tools/chaos/workload.hpp"
#include <deque>

namespace troupe::tools::chaos {

/// One run of a scenario in the simulation. The seed decides everything.
class simulated_run {
public:
  simulated_run(const policies::chaos::scenario& what, std::uint64_t seed,
                actors::simulation::mutation wrong = actors::simulation::mutation::none);
  ~simulated_run();
  [[nodiscard]] report run();

private:
  /// `combined` is the scenario with the `chosen` features.
  simulated_run(const policies::chaos::scenario& combined, const std::set<policies::chaos::feature>& chosen,
                std::uint64_t seed, actors::simulation::mutation wrong);
  void step();
  /// Checks a history of the store that is about to be abandoned.
  void end_history(bool is_restore);
  void begin_history(bool is_restore);
  void verify_watches();
  [[nodiscard]] std::string lagging_watch() const;
  [[nodiscard]] actors::simulation::moment due() const;
  void start_workloads();
  /// Describes why the cluster has not converged, or returns an empty string.
  [[nodiscard]] std::string waiting() const;
  [[nodiscard]] std::string objects_waiting() const;
  void verify();
  void summarize();

  std::unique_ptr<policies::chaos::tiny_limits> limits_; ///< Null if the scenario keeps the default limits
  run_context run_;
  checker checks_{run_};
  member_monitor members_{run_, checks_};
  administrator admin_{run_, checks_, members_};
  maintenance maintenance_{run_, checks_, admin_};
  rollback_injector rollbacks_{
      run_, admin_,
      {[this](bool is_restore) { end_history(is_restore); }, [this](bool is_restore) { begin_history(is_restore); }}};
  fault_injector faults_{run_, checks_, admin_, maintenance_, rollbacks_};
  liveness_checker liveness_{run_, members_, admin_};
  namespace_churn namespaces_{run_};
  std::deque<moving_watch> watches_; ///< Timers refer to the elements, so their addresses must be stable.
  mutable std::pair<std::size_t, std::string> objects_waited_{0, ""}; ///< The result at that length of the history
};

} // namespace troupe::tools::chaos
