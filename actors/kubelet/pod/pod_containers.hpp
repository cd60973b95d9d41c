#pragma once
#include "actors/framework/base/task.hpp"
#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/kubelet/pod/pod_prober.hpp"
#include <set>
#include <string>

namespace troupe::actors::kubelet {

/// Follows the containers of one pod after they were started: their state, lifecycle hooks, and stop.
class pod_containers {
public:
  pod_containers(pod_context& context, pod_prober& prober) : context_(context), prober_(prober) {}

  /// Takes over the runs that an earlier kubelet left in the pod's sandbox.
  void adopt(const std::vector<runtime::container_status>& runs);
  void on_event(const runtime::container_event& event);
  /// Asks the runtime for the state of a run. The container is not busy afterwards.
  task<> refresh(std::string container, runtime::container_id id);
  void on_post_start_done(const std::string& container, const runtime::container_id& id, bool success);
  /// Marks all containers as never started, so that init containers run again in the next sandbox.
  void on_sandbox_removed();

  [[nodiscard]] bool is_stopping(const std::string& container) const { return stopping_.contains(container); }
  /// Runs the preStop hook, then calls `kill_container`. Does nothing if the container is already stopping.
  void stop(const std::string& container, std::int64_t grace, std::string message);
  task<> kill_container(std::string container, runtime::container_id id, std::int64_t grace);

private:
  void resume_probes();
  [[nodiscard]] bool is_running(const std::string& container, const runtime::container_id& id) const;
  void on_running(const std::string& container, policies::node::container_run run);
  void on_exited(const std::string& container, policies::node::container_run run);
  task<> run_post_start(std::string container);
  task<> run_pre_stop(std::string container, runtime::container_id id, policies::node::check hook, std::int64_t grace);

  pod_context& context_;
  pod_prober& prober_;
  std::set<std::string> stopping_;
};

} // namespace troupe::actors::kubelet
