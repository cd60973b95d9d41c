#include "actors/kubelet/pod/pod_resizer.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/resize.hpp"
#include "policies/kubelet/pod/termination.hpp"
#include "policies/runtime/interface/cgroup.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <string>
#include <utility>

namespace troupe::actors::kubelet {

namespace {

namespace node = policies::node;

constexpr api::duration resize_backoff = std::chrono::seconds(10);

} // namespace

void pod_resizer::sync() {
  if (busy_ || !context_.record.sandbox_ready || !context_.record.reason.empty()) return;
  const auto plan = node::plan_resize(*context_.pod, context_.record);
  if (plan.empty()) {
    context_.record.resize_reason.clear();
    context_.record.resize_error.clear();
    failed_generation_ = 0;
    return;
  }
  if (std::ranges::any_of(plan.restart, [this](const auto& each) { return containers_.is_stopping(each); })) return;
  const auto generation = context_.pod->generation();
  if (const auto left = retry_at_ - context_.steady_now(); left > api::duration{} && generation == failed_generation_)
    return context_.wake_in(left);
  start_task(resize(generation));
}

task<> pod_resizer::resize(std::int64_t generation) {
  busy_ = true;
  const auto timeout = context_.config().call_timeout;
  const auto room =
      co_await context_.request(context_.kubelet, timeout, runtime::resize_atom::value, context_.pod).or_error();
  if (!room) co_return back_off(context_.pod->generation());
  const auto reason = std::get<0>(*room), message = std::get<1>(*room);
  if (reason.empty()) co_return start_task(apply());
  if (context_.record.resize_reason != reason || failed_generation_ != generation)
    context_.event(true, "Resize" + reason, node::resize_pending_text(*context_.pod, {reason, message}));
  context_.record.resize_reason = reason;
  context_.record.resize_message = message;
  back_off(generation);
}

void pod_resizer::back_off(std::int64_t generation) {
  busy_ = false;
  failed_generation_ = generation;
  retry_at_ = context_.steady_now() + resize_backoff;
  context_.wake_in(resize_backoff);
  context_.report();
}

task<> pod_resizer::apply() {
  const auto& config = context_.config();
  context_.record.resize_reason.clear();
  const auto plan = node::plan_resize(*context_.pod, context_.record);
  runtime::pod_limits limits{context_.record.sandbox_id, node::pod_limits(*context_.pod), {}};
  // The pod's cgroup shrinks in a second pass, when the containers with the old limits have stopped.
  if (!plan.restart.empty() && context_.record.limits)
    limits.pod = policies::oci::wider(*context_.record.limits, limits.pod);
  const auto pod_resources = context_.view().spec().resources().document();
  std::map<std::string, api::json::object> resources; // By the ID of the run.
  for (const auto& container : plan.adapt) {
    const auto spec = context_.spec_of(container);
    const auto& run = context_.record.of(container).current;
    if (!run) continue;
    limits.containers[run->id] = node::container_limits(*context_.pod, spec, node::memory_of(config.facts));
    resources[run->id] = spec.resources().document();
  }
  const auto request = share(std::move(limits));
  try {
    co_await context_.cri().resize(request);
  } catch (const request_error& error) {
    context_.record.resize_error = user_text(error.cause());
    context_.event(true, "ResizeError", "Error resizing pod: " + context_.record.resize_error);
    back_off(context_.pod->generation());
    co_return;
  }
  busy_ = false;
  context_.record.resize_error.clear();
  context_.record.limits = request->pod;
  context_.record.resources = pod_resources;
  for (const auto& container : plan.adapt) {
    auto& state = context_.record_of(container);
    const auto resized = state.current ? resources.find(state.current->id) : resources.end();
    if (!state.running() || resized == resources.end()) continue;
    state.resources = resized->second;
    state.pod_resources = pod_resources;
  }
  for (const auto& container : plan.restart) {
    if (auto& state = context_.record_of(container); state.running()) state.replacing = true; // Not a crash.
    containers_.stop(container, node::grace_seconds(*context_.pod),
                     fmt::format("Container {} resize requires restart", container));
  }
  context_.sync();
}

} // namespace troupe::actors::kubelet
