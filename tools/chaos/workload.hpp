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

/// One client's watch of ConfigMaps. It moves between the API servers.
class moving_watch {
public:
  moving_watch(run_context& run, std::size_t number) : run_(run), number_(number) {}
  void keep_moving();
  /// Resumes the watch at a random API server.
  void reconnect();
  /// The watch must have delivered the store's history since its initial list.
  void verify() { check(record_.verify(run_.store().history(), "/registry/configmaps/")); }

private:
  void check(const std::string& violation);

  run_context& run_;
  std::size_t number_;
  std::shared_ptr<const actors::simulation::follower_listener> listener_;
  policies::chaos::watch_record record_;
};

// The other workloads have no state of their own.
void start_rollouts(run_context& run);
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
