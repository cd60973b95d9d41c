#pragma once
#include "actors/framework/api_client/interface.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/informer/pending_causes.hpp"
#include "actors/kubelet/context.hpp"
#include "actors/kubelet/messages.hpp"
#include "actors/runtime/interface/client.hpp"
#include "policies/api/time.hpp"
#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/pod/downward.hpp"
#include "policies/kubelet/pod/pod_record.hpp"
#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>

namespace troupe::actors::kubelet {

/// What all parts of a pod's actor share: the Pod, the state of its containers, clocks and clients. It gives no access
/// to the parts themselves. A part receives those that it uses in its constructor.
class pod_context {
public:
  pod_context(inspectable<pod_actor::base>* actor, std::function<void()> on_sync, std::function<void()> on_report,
              std::function<void()> on_reload)
      : self(actor), sync(std::move(on_sync)), report(std::move(on_report)), reload(std::move(on_reload)) {}

  [[nodiscard]] const kubelet_config& config() const { return ctx->config; }
  [[nodiscard]] corev1::pod view() const { return *pod; }
  [[nodiscard]] corev1::container spec_of(std::string_view container) const;
  [[nodiscard]] policies::node::container_record& record_of(const std::string& name) { return record.containers[name]; }
  [[nodiscard]] bool any_container_busy() const;
  [[nodiscard]] policies::node::pod_facts facts() const { return {record.ips, record.host_ips, ctx->allocatable}; }
  [[nodiscard]] std::string directory() const;
  [[nodiscard]] api::object_ptr pod_with_used_volumes() const;
  /// Names the pod in a health problem.
  [[nodiscard]] std::string subject() const { return "pods/" + pod->key().text(); }

  template <class Handle, class... Ts> auto request(const Handle& to, caf::timespan timeout, Ts&&... fields) const {
    return self->request(to, timeout, std::forward<Ts>(fields)...);
  }
  /// For a step of a start that can hang and leaves nothing to clean up. The pod's deletion does not wait for it.
  template <class T> task<T> abandon_on_deletion(response_of<T> response) {
    const std::shared_ptr<void> waiting = abandonable_steps_;
    co_return co_await response;
  }
  /// Whether the pod's deletion must wait for an operation on its sandbox or a container.
  [[nodiscard]] bool has_unfinished_steps() const;
  [[nodiscard]] runtime::client cri() const { return {self->core(), config().runtime, config().runtime_timeout}; }
  [[nodiscard]] disk_client files() const { return {self->core(), config().disk, config().runtime_timeout}; }
  [[nodiscard]] volume_plugin_client volume_plugin(const volume_plugin_actor& plugin) const {
    return {self->core(), plugin, config().runtime_timeout};
  }
  [[nodiscard]] apiserver::user node_user() const;
  response_of<shared<apiserver::reply>> call_api(const shared<apiserver::call>& call) const;
  void event(bool warning, std::string_view reason, std::string message, std::string_view container = {}) const;
  /// These count the starts of a pod with a user namespace, and at most one error for each start.
  void count_start();
  void count_start_error();
  [[nodiscard]] bool saves_checkpoints() const { return ctx->offline->saves_checkpoints; }
  /// Whether `pod` comes from the saved state.
  [[nodiscard]] bool is_offline() const { return ctx->offline->uses_saved_pods; }
  /// Call this after changing `checkpoint`.
  void save_checkpoint() const;

  [[nodiscard]] api::time_point now() const { return ctx->env->now(); }
  /// The monotonic clock, for backoffs. Its values have no meaning outside this process.
  [[nodiscard]] api::time_point steady_now() const;
  /// Whether users wait for the end of the pod rather than for its readiness.
  [[nodiscard]] bool belongs_to_job() const;
  /// Returns to the trace that waits for this pod, because an untraced message can also start the pod's next step.
  [[nodiscard]] tracing::scope continue_trace();
  /// Schedules a `sync`, unless an earlier one is already scheduled.
  void wake_in(api::duration delay);
  void wake_at(api::time_point when) { wake_in(when - now()); }

  inspectable<pod_actor::base>* const self;
  const std::function<void()> sync;   ///< Plans and starts the pod's next steps, then reports.
  const std::function<void()> report; ///< Writes the status if it has changed.
  const std::function<void()> reload; ///< Refreshes the volumes, and retries the steps that wait for an object.
  node_context_ptr ctx;
  pod_parent_actor kubelet;
  object_handle pod; ///< The newest known version.
  policies::node::pod_record record;
  tracing::context trace;                   ///< Empty once the pod is ready or has finished.
  policies::offline::checkpoint checkpoint; ///< Stays empty unless `saves_checkpoints`.
  api::time_point seen_since{};             ///< When this actor started, by `steady_now`.
  std::int64_t first_user = 0;              ///< The host's user that is root in the pod.
  bool gone = false;                        ///< The Pod no longer exists in the API.

private:
  /// Each waiting step holds a copy. A counter would not do, because tasks can be destroyed after this object.
  std::shared_ptr<bool> abandonable_steps_ = std::make_shared<bool>();
  bool counts_start_error_ = false;
  api::time_point next_wake_{};
  actor_timer wake_timer_{self->core(), "sync", sync};
};

[[nodiscard]] policies::node::container_run run_of(const runtime::container_status& status);

// The exceptions that end the tasks of a pod's start. The pod tries again after the backoff.

struct sandbox_failure {
  sandbox_failure(std::string reason, std::string text, api::duration delay)
      : event_reason(std::move(reason)), message(std::move(text)), backoff(delay) {}

  /// For a failure that is expected just after a pod is bound, while the node cannot read its objects yet.
  static sandbox_failure retry_soon() { return {"", "", std::chrono::milliseconds(100)}; }

  std::string event_reason; ///< Empty to record no Event.
  std::string message;
  api::duration backoff;
};

struct container_failure {
  container_failure(std::string reason, std::string text, api::duration delay = std::chrono::seconds(10))
      : waiting_reason(std::move(reason)), message(std::move(text)), backoff(delay) {}

  std::string waiting_reason;
  std::string message;
  api::duration backoff;
};

/// A volume could not be prepared. This fails the sandbox or the container that needed it.
struct volume_error : std::runtime_error {
  explicit volume_error(const std::string& message, bool block = false)
      : std::runtime_error(message), is_block(block) {}

  bool is_block; ///< A raw block device could not be mapped.
};

} // namespace troupe::actors::kubelet
