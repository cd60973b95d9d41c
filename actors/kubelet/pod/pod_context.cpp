#include "actors/kubelet/pod/pod_context.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/events/recorder.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/framework/outside_text.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/kubelet/volumes/volume_usage.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace troupe::actors::kubelet {

namespace node = policies::node;

node::container_run run_of(const runtime::container_status& s) {
  node::container_run run;
  run.id = s.id;
  run.attempt = s.config.attempt;
  run.state = static_cast<node::run_state>(s.state);
  run.created = api::time_point(std::chrono::microseconds(s.created_us));
  run.started = api::time_point(std::chrono::microseconds(s.started_us));
  run.finished = api::time_point(std::chrono::microseconds(s.finished_us));
  run.exit_code = s.exit_code;
  run.reason = s.reason;
  run.message = s.message;
  run.image_id = s.image_ref.empty() ? s.image_id : s.image_ref;
  run.image = s.config.image;
  run.pid = s.pid;
  if (s.uid >= 0) {
    const auto user = corev1::container_user_editor(run.user).linux_();
    user.set_uid(s.uid).set_gid(s.gid);
    for (const auto group : s.groups)
      user.add_to_supplemental_groups(group);
  }
  return run;
}

corev1::container pod_context::spec_of(std::string_view container) const {
  return node::container_named(*pod, container).spec;
}

bool pod_context::any_container_busy() const {
  return std::ranges::any_of(record.containers, [](const auto& each) { return each.second.busy; });
}

bool pod_context::has_unfinished_steps() const {
  const auto containers = std::ranges::count_if(record.containers, [](const auto& each) { return each.second.busy; });
  return containers + (record.sandbox_busy ? 1 : 0) > abandonable_steps_.use_count() - 1;
}

std::string pod_context::directory() const { return node::pod_directory(config().pods_dir, *pod); }

api::object_ptr pod_context::pod_with_used_volumes() const { return node::without_unused_volumes(pod.pointer()); }

apiserver::user pod_context::node_user() const { return apiserver::node(config().facts.name); }

response_of<shared<apiserver::reply>> pod_context::call_api(const shared<apiserver::call>& call) const {
  return apiserver::client(self->core(), kubelet, config().call_timeout).execute(call);
}

void pod_context::event(bool warning, std::string_view reason, std::string message, std::string_view container) const {
  auto& c = ctx->config;
  // Messages quote probes, hooks, registries, drivers and the runtime.
  const auto quoted = policies::outside_text::from_namespace(pod->ns(), policies::secrecy::possible, message);
  message = quoted.shown_to(policies::audience::of_namespace(pod->ns()));
  ctx->env->note({"", "pods"}, pod->key(), policies::inspection::stage::reported, "kubelet",
                 fmt::format("{}: {}", reason, message));
  if (!c.recorder) return;
  std::string path;
  if (!container.empty())
    if (auto ref = node::container_named(*pod, container); ref.spec) path = node::field_path(ref);
  events::record(c.recorder, apiserver::node(c.facts.name), "kubelet", c.facts.name, *pod, warning, reason,
                 std::move(message), path);
}

void pod_context::count_start() {
  counts_start_error_ = !view().spec().host_users().value_or(true);
  if (counts_start_error_) lifecycle_counts::increment(lifecycle_counts::user_namespaced_pods);
}

void pod_context::count_start_error() {
  if (std::exchange(counts_start_error_, false))
    lifecycle_counts::increment(lifecycle_counts::user_namespaced_pod_errors);
}

void pod_context::save_checkpoint() const {
  actors::notify(kubelet, write_atom::value, object_handle(policies::offline::to_object(pod->uid(), checkpoint)));
}

api::time_point pod_context::steady_now() const {
  return api::time_point(std::chrono::duration_cast<api::duration>(self->system().clock().now().time_since_epoch()));
}

bool pod_context::belongs_to_job() const {
  const auto* owner = pod->controller_owner();
  return owner && api::string_at(*owner, {"kind"}) == "Job";
}

tracing::scope pod_context::continue_trace() {
  if (trace && !pod->deleting() && !gone) {
    const bool ready = api::is_condition_true(view().status().conditions(), "Ready");
    if (api::is_terminal(*pod) || (ready && !belongs_to_job())) trace = {};
  }
  // A pod runs its operations in parallel, so any branch of its trace can be the latest cause.
  const auto running = tracing::current();
  return tracing::scope(tracing::rejoin, trace && trace.trace != running.trace ? trace : running, "sync pod");
}

void pod_context::wake_in(api::duration delay) {
  const auto when = steady_now() + delay;
  if (wake_timer_.is_pending() && next_wake_ <= when && next_wake_ > steady_now()) return;
  next_wake_ = when;
  wake_timer_.restart(std::max(delay, api::duration(1000)));
}

} // namespace troupe::actors::kubelet
