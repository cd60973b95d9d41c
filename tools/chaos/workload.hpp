#pragma once
#include "actors/diagnostics/simulation/observer.hpp"
#include "tools/chaos/checks.hpp"

namespace troupe::tools::chaos {

/// The port of the Service in front of a Deployment.
[[nodiscard]] constexpr std::uint16_t service_port(std::uint32_t deployment) noexcept {
  return static_cast<std::uint16_t>(8'000 + deployment);
}

/// Creates namespaces with objects, and deletes them.
class namespace_churn {
public:
  explicit namespace_churn(run_context& run) : run_(run) {}
  void schedule(std::uint64_t number = 1);
  void sweep();

private:
  void churn(std::uint64_t number);

  run_context& run_;
  std::set<std::string> namespaces_;
};

/// One client's watch of a type. It moves between the API servers.
class moving_watch {
public:
  moving_watch(run_context& run, api::group_resource type, std::size_t number)
      : run_(run), type_(std::move(type)), number_(number) {}
  void keep_moving();
  /// Resumes the watch at a random API server.
  void reconnect();
  /// Between two lists, the watch must have delivered every change in `history`, which is that of all shards.
  void verify(const policies::chaos::store_history& history);
  /// Describes the newest change if the watch has not delivered it yet.
  [[nodiscard]] std::string lag(const policies::chaos::store_history& history) const;
  /// Disconnects, because the store goes back to an earlier state. After a restore, the client tries to resume and must
  /// get 410. After a rollback it lists, because the cluster cannot recognize revisions of the other history.
  void abandon_history(bool is_restore);

private:
  [[nodiscard]] std::string describe(const std::string& problem) const;

  run_context& run_;
  api::group_resource type_;
  std::size_t number_;
  std::shared_ptr<const actors::simulation::follower_listener> listener_;
  policies::chaos::watch_record record_;
  std::int64_t abandoned_revision_ = 0; ///< Where the client resumes until its first list after a restore
};

// The other workloads have no state of their own.
void start_rollouts(run_context& run);
/// Creates the Deployments and Services of the rollouts, unless they exist.
void create_rollouts(run_context& run);
/// Starts all remaining workloads of the scenario, including those below.
void prepare_side_load(run_context& run, checker& checks);
void place_bystanders(run_context& run, checker& checks);
void place_daemons(run_context& run);
void place_autoscalers(run_context& run);
void change_types(run_context& run);
void create_one_shot_job(run_context& run);
void create_competing_pods(run_context& run, checker& checks);
void grant_access(run_context& run, checker& checks);
void write_unusual_text(run_context& run);
void write_subtle_change(run_context& run);

// Each of these adds the reasons why its workload has not converged.
void daemons_waiting(const run_context& run, std::vector<std::string>& out);
void types_waiting(const run_context& run, std::vector<std::string>& out);
void autoscalers_waiting(const run_context& run, std::vector<std::string>& out);

} // namespace troupe::tools::chaos
