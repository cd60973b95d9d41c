#pragma once
#include "actors/kubelet/pod/pod_context.hpp"
#include "policies/kubelet/pod/probe.hpp"
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::kubelet {

/// Runs the startup, readiness and liveness probes of one pod's containers.
class pod_prober {
public:
  using stop_function = std::function<void(const std::string& container, std::int64_t grace, std::string message)>;
  struct check_outcome {
    bool success = false;
    bool errored = false; ///< The check could not be run.
    std::string output;   ///< Empty or a warning after a success
  };

  /// `stop_container` is called for a container that has failed its startup or liveness probe.
  pod_prober(pod_context& context, stop_function stop_container)
      : context_(context), stop_container_(std::move(stop_container)) {}

  /// Marks a running container as started and ready unless a probe has to decide that, and starts its probes.
  void container_started(const std::string& container);
  void start_probes(const std::string& container);
  void stop_probes(const std::string& run_id);
  /// The same for all runs of a container.
  void stop_probes_of(const std::string& container);

  /// Runs the action of a probe or lifecycle hook once.
  task<check_outcome> run_check(policies::node::check action, std::string run_id, api::duration timeout) const;

private:
  struct probe_job {
    std::string container, run_id;
    policies::node::probe_kind kind;
    policies::node::probe_spec spec;
    policies::node::probe_fold fold;
    std::optional<api::time_point> previous;    ///< When the last check started.
    std::optional<api::time_point> early_retry; ///< Replaces the period while the container is starting.
    tracing::context cause{};                   ///< Of the start, until the probe passes
    int traced_checks = 0;
  };

  [[nodiscard]] probe_job* find(const std::string& run_id, policies::node::probe_kind kind);
  void schedule(const probe_job& job);
  task<> run_probe(std::string run_id, policies::node::probe_kind kind);
  static void trace_check(probe_job& job);
  void on_result(probe_job& job, bool success, bool errored, const std::string& output);
  void on_threshold(probe_job& job, bool passed);

  pod_context& context_;
  stop_function stop_container_;
  std::vector<probe_job> jobs_;
};

} // namespace troupe::actors::kubelet
