#pragma once
#include "policies/diagnostics/chaos/app/event.hpp"
#include "policies/diagnostics/chaos/app/targets.hpp"
#include <map>
#include <set>

namespace troupe::policies::chaos::app {

/// The objects of the application's namespaces.
struct app_objects {
  object_list deployments{}, stateful_sets{}, daemon_sets{}, jobs{}, services{}, pods{};
};

/// Returns text such as "shop/web".
[[nodiscard]] std::string qualified_name(const api::json::object& object);
/// Returns the owner reference of the object's controller, or null.
[[nodiscard]] const api::json::value& controller_reference(const api::json::object& object);
/// Returns the statuses of the init containers and the containers.
[[nodiscard]] api::json::array container_statuses(const api::json::object& pod);

/// What decides whether an application has settled.
struct app_state {
  struct pod_state {
    std::string name{};
    std::int64_t restarts = 0;
    std::int64_t probe_delay_ms = 0, probe_failure_ms = 0; ///< The time until its probes start, and then fail.
    std::int64_t crashed_after_ms = 0;                     ///< How long a container ran before it exited by itself.
    bool is_ready = false, is_terminating = false, runs_once = false;
    bool has_crashed = false; ///< The previous run of a container ended by itself.
  };
  std::vector<std::string> problems{};
  /// The desired pods of each workload, and the existing pods of other owners. Keys are like "Deployment shop/web".
  std::map<std::string, std::int64_t> replicas{};
  std::map<std::string, bool> service_has_pods{};
  std::map<std::string, pod_state> pods{}; ///< By UID. Pods that are expected to come and go are left out.
  std::set<std::string> failures{};        ///< Final failures, which are a problem only if they are new.
  std::vector<std::string> held_updates{}; ///< Describes the workloads that keep pods with an old template.
};

[[nodiscard]] app_state state_of(const app_objects& objects);
/// Describes what is not ready, and what was lost since `before`. The result is empty if there is nothing.
[[nodiscard]] std::string state_problems(const app_state& before, const app_state& now);
/// Describes the pods that are new or have restarted since `before`.
[[nodiscard]] std::string pod_changes(const app_state& before, const app_state& now);

inline constexpr std::uint64_t default_settle_ms = 10'000;
/// Returns how long the pods must stay ready and unchanged. `before` is the state before the faults.
[[nodiscard]] std::int64_t settle_time_ms(const app_state& before, const app_state& now,
                                          std::optional<std::uint64_t> configured_ms);

inline constexpr std::int64_t derived_settle_ms_max = 120'000;
/// Returns a warning if the probes of a pod need longer to fail than both `settled_ms` and the limit above.
[[nodiscard]] std::string late_probe_warning(const app_state& state, std::int64_t settled_ms);

/// Remembers the failures that the final state does not show, because their pods or Jobs are gone.
class workload_history {
public:
  /// The first state is the one before the faults.
  void observe(const app_state& state, std::int64_t at_ms);

  /// Describes the first Job that failed during the run, if there is one.
  [[nodiscard]] const std::string& job_failure() const { return job_failure_; }
  /// Describes the pods that a fault replaced before they had recovered from an earlier one.
  [[nodiscard]] std::vector<std::string> hidden_failures(const std::vector<event>& events) const;

private:
  struct pod_record {
    app_state::pod_state state{};
    std::int64_t failing_since_ms = -1; ///< Negative while the pod is healthy.
    std::int64_t last_failure_ms = 0, removed_ms = 0, crashes = 0;
    bool was_ready = false;

    void update(const app_state::pod_state& now, std::int64_t at_ms);
  };

  std::map<std::string, pod_record> pods_; ///< By UID
  std::vector<pod_record> removed_;
  std::optional<std::set<std::string>> earlier_failures_;
  std::string job_failure_;
};

} // namespace troupe::policies::chaos::app
