#pragma once
#include "policies/diagnostics/chaos/placement.hpp"
#include "policies/framework/health/problem.hpp"

/// Chooses the lasting faults of a run, and gives the verdicts of the checks `progress` and `detection`. A verdict is
/// empty if the check passes.
namespace troupe::policies::chaos {

/// The kinds of faults that can last, because the check `detection` knows which problems report them.
[[nodiscard]] std::vector<fault_kind> lasting_kinds();

struct cluster_duties {
  layout components;
  std::vector<std::uint64_t> voters;
  std::vector<std::uint64_t> leaders; ///< Of the store and the elected components
};

/// Returns at most one fault for each node. The other nodes have a majority of the voters, and every component.
[[nodiscard]] std::vector<fault> plan_lasting_faults(const scenario& spec, const cluster_duties& duties,
                                                     std::uint64_t seed);

/// What the intact hosts have done with one probe: a write through each API server, a new pod and its Service.
struct probe_progress {
  std::map<std::string, std::string> pending_requests{}; ///< The last error of each
  bool expects_pod = true;                               ///< False in a cluster without a kubelet
  std::string pod_node{};
  bool pod_runs = false;
  std::vector<std::string> outdated_proxies{}, outdated_dns{}; ///< Names of hosts
};
[[nodiscard]] std::string missing_progress(const probe_progress& probe);

using problem_list = std::vector<health::listed_problem>;

/// Describes the problem that should report the fault, unless `seen` has it.
[[nodiscard]] std::string missing_report(const fault& lasting, const problem_list& seen, const shape& nodes);
/// Describes the ongoing problems that attribute a fault to a host that has none of `active`.
[[nodiscard]] std::string wrong_blame(const std::vector<fault>& active, const problem_list& seen, const shape& nodes);
[[nodiscard]] std::string describe_problems(const problem_list& seen);

/// The holder and the term of each leadership, by its name.
using leaderships = std::map<std::string, std::pair<std::string, std::int64_t>>;
[[nodiscard]] std::string failover_between(const leaderships& before, const leaderships& after);

} // namespace troupe::policies::chaos
