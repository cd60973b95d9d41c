#pragma once
#include "actors/framework/base/exceptions.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/framework/metrics/instruments.hpp"
#include "actors/runtime/interface/messages.hpp"
#include "policies/runtime/qos.hpp"
#include "policies/text/error.hpp"
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

namespace troupe::actors::runtime {

/// A sandbox as its state file keeps it.
struct sandbox_record {
  sandbox_status status;
  std::string cgroup;           ///< "/kubepods-x/burstable/pod1"
  std::string network;          ///< what the CNI plugin answered, JSON; empty with host network
  std::string pod_cidr;         ///< the node's when the sandbox was made
  std::uint32_t pause_pid = 0;  ///< holder of the shared pid namespace; 0: none
  std::uint64_t pause_ticks = 0;///< its start time, so that a reused pid is not taken for it
};

/// A container as its state file keeps it.
struct container_record {
  container_status status;
  std::string cgroup;
  std::int32_t stop_signal = 15;
  std::uint64_t start_ticks = 0; ///< start time of `status.pid` as in /proc/<pid>/stat
  bool is_exit_pending = false;  ///< Set by `collect` if the runtime has not yet noticed that the process is gone.
};

/// A CRI runtime loads a new network configuration by itself, and has no event for that.
constexpr std::chrono::milliseconds network_load_timeout{10'000}, network_poll_interval{50};

/// Counts and times one kind of operation, under the names that dashboards for kubelets use.
class operation_meter {
public:
  explicit operation_meter(const char* type);
  /// Returns the result of `work`. An exception becomes its error.
  template <class Work> auto operator()(Work work) const {
    const auto started = std::chrono::steady_clock::now();
    auto out = or_error(work);
    record(started, out.has_value());
    return out;
  }

private:
  void record(std::chrono::steady_clock::time_point started, bool success) const;
  const char* type_;
  std::shared_ptr<actors::metrics::cell> count_, errors_;
  std::shared_ptr<actors::metrics::histogram> duration_;
};

/// What the embedded runtime does to the kernel and the disk. The verbs block and are called on worker threads, never
/// two at once for the same sandbox; all are idempotent. Their errors are texts for the user.
class backend {
public:
  virtual ~backend() = default;

  struct recovered {
    std::vector<sandbox_record> sandboxes;
    std::vector<container_record> containers;
    std::vector<health::problem> incidents{}; ///< Recovery runs before the actor that reports these.
    bool needs_network_switch = false;        ///< The records are missing, and `switch_network` returns them.
  };
  /// Everything that an earlier process left. Containers that ended meanwhile are still `running` here: `collect` them.
  virtual recovered recover() = 0;
  [[nodiscard]] virtual std::vector<condition> conditions() = 0;
  /// Makes the rules for a sandbox's host ports again if somebody has flushed them.
  virtual error_or<> keep_ports(const sandbox_record& s) = 0;
  virtual error_or<> set_pod_cidr(const std::string& cidr) = 0;

  /// Runs before `make_sandbox` for a pod with its own network. The caller retries after `error_code::unavailable`.
  virtual error_or<> prepare_network() { return {}; }
  /// Removes the pods of the previous kind of pod network, and recovers the others. Runs after `prepare_network`.
  virtual recovered switch_network() { return recover(); }
  /// Fills in what the making found out: addresses, network.
  virtual error_or<sandbox_record> make_sandbox(sandbox_record wanted) = 0;
  virtual error_or<> stop_sandbox(const sandbox_record& s) = 0;
  virtual error_or<> remove_sandbox(const sandbox_record& s) = 0;
  /// Whether what holds the sandbox together is there.
  virtual bool sandbox_lives(const sandbox_record& s) = 0;

  /// Puts the limits in the records into effect. `before`: those that the pod has now.
  virtual error_or<> resize(const sandbox_record& s, const policies::oci::resources& before,
                            const std::vector<container_record>& containers) = 0;

  /// Updates the cgroups of the QoS classes and their root, given the limits of all running pods.
  virtual error_or<> update_qos(const policies::oci::limits_by_cgroup& pods) = 0;

  virtual error_or<container_record> make_container(const sandbox_record& s, container_record wanted) = 0;
  virtual error_or<container_record> start_container(const container_record& c) = 0;
  virtual error_or<> signal(const container_record& c, int number) = 0;
  /// The container as it is now that it has ended: state, code, reason, message; gives its kernel resources back.
  /// Unchanged while it still runs.
  virtual container_record collect(const container_record& c) = 0;
  virtual error_or<> remove_container(const container_record& c) = 0;
  virtual error_or<> rotate_log(const container_record& c, std::uint32_t keep) = 0;
  virtual std::vector<container_usage> stats(const std::vector<sandbox_record>& sandboxes,
                                             const std::vector<container_record>& containers, detail wanted) = 0;

  /// Runs a command in a running container; `done` is called once, on any thread. A stop request kills the command.
  virtual void exec(const container_record& c, const std::vector<std::string>& command, std::uint32_t limit_ms,
                    std::stop_token stop, std::function<void(exec_result)> done) = 0;
  /// From now on calls `ended` with the id of each container that ends and of each sandbox that breaks, on any thread;
  /// perhaps twice, perhaps too early.
  virtual void watch(std::function<void(std::string)> ended) = 0;

  /// Reports the failure of a step whose error no caller receives.
  void report(const error_or<>& done, std::string_view step, const std::string& id) const;

  health::reporter problems; ///< The actor sets this before its workers start.
  /// Callers wrap the operations above in these.
  struct {
    operation_meter run_sandbox{"run_podsandbox"}, stop_sandbox{"stop_podsandbox"}, remove_sandbox{"remove_podsandbox"},
        update{"update_container"}, create{"create_container"}, start{"start_container"}, stop{"stop_container"},
        remove{"remove_container"};
  } meters;
};

/// Calls `set_limits(path, limits)` for the cgroups of the QoS classes and their root. Returns the last error.
template <class SetLimits>
error_or<> apply_qos(const policies::oci::limits_by_cgroup& pods, const policies::oci::resources& all_pods,
                     const SetLimits& set_limits) {
  error_or<> out;
  for (const auto& [path, limits] : policies::oci::qos_limits(pods, all_pods))
    if (auto done = set_limits(path, limits); !done) out = done;
  return out;
}

/// Describes state that recovery cannot read, and the consequence.
[[nodiscard]] health::problem unreadable_state(std::string_view subject, std::string_view cause);

/// Read and write "state.json" in the directory of a sandbox or container. Reading fails if it is not a JSON object.
/// A missing key must not cost a running container: its member keeps its value, and `incidents` gets a report.
bool read_state(const std::string& directory, sandbox_record& record,
                std::vector<health::problem>* incidents = nullptr);
bool read_state(const std::string& directory, container_record& record,
                std::vector<health::problem>* incidents = nullptr);
[[nodiscard]] error_or<> write_state(const std::string& directory, const sandbox_record& record);
[[nodiscard]] error_or<> write_state(const std::string& directory, const container_record& record);
/// Whether the sandbox has a pod cgroup that no other sandbox below `directory` uses, so that it can be removed.
[[nodiscard]] bool is_last_in_cgroup(const std::string& directory, const sandbox_record& sandbox);
/// The grace period for a stop without the API server.
[[nodiscard]] std::chrono::seconds grace_period(const container_config& config);
/// Returns the container's termination file, or the end of its log if it failed and uses FallbackToLogsOnError.
[[nodiscard]] std::string termination_message(const container_config& config, std::int32_t exit_code);

} // namespace troupe::actors::runtime
