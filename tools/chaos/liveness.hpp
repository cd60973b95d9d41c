#pragma once
#include "policies/diagnostics/chaos/liveness.hpp"
#include "tools/chaos/disturb.hpp"

namespace troupe::tools::chaos {

/// Runs the phase of lasting faults with the checks `progress` and `detection`, and detects forbidden failovers.
class liveness_checker {
public:
  liveness_checker(run_context& run, const member_monitor& members, const administrator& admin)
      : run_(run), members_(members), admin_(admin) {}

  /// Replaces the active faults with lasting ones, and schedules the checks.
  void begin_lasting_faults(fault_injector& injector);
  /// Describes the problems that still blame a host after all faults have ended.
  [[nodiscard]] std::string uncleared_problems() const;
  /// Checks every second, until the workload ends, that no leader has changed and no host is reported as faulty.
  void forbid_failovers(const policies::chaos::leaderships& before = {});

private:
  void start_probe(std::uint16_t number);
  void send_until_accepted(std::uint64_t server, const std::string& label,
                           const std::function<actors::apiserver::call_ptr()>& make_request);
  void check_probe(std::uint16_t number);
  void check_problems();
  void report_violation(const std::string& check, const std::string& verdict);

  [[nodiscard]] std::vector<std::uint64_t> intact_with(policies::cluster::component wanted) const;
  [[nodiscard]] bool is_intact(std::uint64_t node) const;
  /// Returns the problems of the intact hosts, and of the hosts that an intact API server has a link to.
  [[nodiscard]] policies::chaos::problem_list visible_problems() const;
  [[nodiscard]] policies::chaos::leaderships current_leaders() const;

  run_context& run_;
  const member_monitor& members_;
  const administrator& admin_;
  policies::chaos::layout components_;
  std::vector<policies::chaos::fault> lasting_, unreported_;
  std::map<std::string, std::string> pending_requests_; ///< The last error of each
  std::uint64_t begin_ms_ = 0;
  std::uint64_t recovery_ms_ = 0; ///< Problems that arise this early in the phase can stem from earlier faults.
};

} // namespace troupe::tools::chaos
