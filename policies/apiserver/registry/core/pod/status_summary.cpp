#include "policies/apiserver/registry/core/pod/status_summary.hpp"
#include "policies/api/list_index.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <optional>

namespace troupe::policies::printing {

namespace {

/// The number of restarts, and the time of the last one.
struct restarts {
  std::int64_t count = 0;
  std::optional<api::time_point> last;

  void add(corev1::container_status container) {
    count += container.restart_count();
    last = std::max(last, container.last_state().terminated().finished_at());
  }
};

std::string terminated_word(corev1::container_state_terminated state) {
  if (!state.reason().empty()) return std::string(state.reason());
  if (state.signal() != 0) return fmt::format("Signal:{}", state.signal());
  return fmt::format("ExitCode:{}", state.exit_code());
}

class summary {
public:
  explicit summary(corev1::pod pod)
      : pod_(pod), status_(pod.status()), init_containers_(pod.spec().init_containers()) {}

  pod_status make(api::time_point now) {
    out_.total = std::ssize(pod_.spec().containers()) + std::ranges::count_if(init_containers_, api::is_sidecar);
    out_.word = status_.reason().empty() ? status_.phase() : status_.reason();
    if (api::find_condition(status_.conditions(), "PodScheduled").reason() == "SchedulingGated")
      out_.word = "SchedulingGated";
    if (!walk_init_containers() || api::is_condition_true(status_.conditions(), "Initialized")) walk_containers();
    if (pod_.deleting() && status_.reason() == "NodeLost")
      out_.word = "Unknown";
    else if (pod_.deleting() && !api::is_terminal(pod_))
      out_.word = "Terminating";
    out_.restarts = std::to_string(restarts_.count);
    if (restarts_.count != 0 && restarts_.last)
      out_.restarts += fmt::format(" ({} ago)", api::human_duration(now - *restarts_.last));
    return std::move(out_);
  }

private:
  /// Returns true if an init container has not finished. Its state is then the status of the pod.
  bool walk_init_containers() {
    const auto statuses = status_.init_container_statuses();
    if (statuses.empty()) return false;
    const api::list_index declared(&init_containers_.document(), {"name"});
    for (std::size_t i = 0; i < statuses.size(); ++i) {
      const auto container = statuses[i];
      restarts_.add(container);
      const bool sidecar = api::is_sidecar(declared.find(container.name()));
      if (sidecar) sidecar_restarts_.add(container);
      const auto terminated = container.state().terminated();
      if (terminated && terminated.exit_code() == 0) continue;
      if (sidecar && container.started().value_or(false)) {
        if (container.ready()) ++out_.ready;
        continue;
      }
      const auto waiting = container.state().waiting().reason();
      if (terminated)
        out_.word = "Init:" + terminated_word(terminated);
      else if (!waiting.empty() && waiting != "PodInitializing")
        out_.word = fmt::format("Init:{}", waiting);
      else
        out_.word = fmt::format("Init:{}/{}", i, init_containers_.size());
      return true;
    }
    return false;
  }

  void walk_containers() {
    restarts_ = sidecar_restarts_;
    bool running = false;
    std::string failure;
    const auto statuses = status_.container_statuses();
    for (std::size_t i = statuses.size(); i-- > 0;) {
      restarts_.add(statuses[i]);
      const auto state = statuses[i].state();
      if (!state.waiting().reason().empty()) {
        out_.word = state.waiting().reason();
      } else if (state.terminated()) {
        out_.word = terminated_word(state.terminated());
        if (state.terminated().exit_code() != 0) failure = out_.word;
      } else if (statuses[i].ready() && state.running()) {
        running = true;
        ++out_.ready;
      }
    }
    if (out_.word != "Completed") return;
    // One container has completed, but others may still run or may have failed.
    if (running && api::is_pod_ready(pod_))
      out_.word = "Running";
    else if (!failure.empty())
      out_.word = failure;
    else if (running)
      out_.word = "NotReady";
  }

  corev1::pod pod_;
  corev1::pod_status status_;
  api::list_view<corev1::container> init_containers_;
  pod_status out_;
  restarts restarts_, sidecar_restarts_;
};

} // namespace

pod_status summarize_pod(const api::json::object& pod, api::time_point now) { return summary(pod).make(now); }

} // namespace troupe::policies::printing
