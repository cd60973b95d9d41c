#include "actors/framework/base/error.hpp"
#include "actors/kubelet/pod/pod.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/resize.hpp"
#include "policies/kubelet/pod/resize_room.hpp"
#include "policies/kubelet/pod/termination.hpp"
#include <fmt/format.h>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {
constexpr api::duration resize_pause = std::chrono::seconds(10);
}

/// Gives running containers the resources that the pod asks for by now, if the node has them.
void pod_state::resize() {
  if (resizing || !record.sandbox_ready || !record.reason.empty()) return;
  if (node::plan_resize(*pod, record).empty()) {
    record.resize_reason.clear();
    resize_refused = 0;
    return;
  }
  if (auto left = resize_hold_until - steady_now(); left > api::duration{} && pod->generation() == resize_refused)
    return wake_in(left);
  resizing = true;
  self->request(kubelet, ctx->config.call_timeout, runtime::resize_atom::value, pod)
      .then(
          [this, generation = pod->generation()](const std::string& reason, const std::string& message) {
            if (reason.empty()) return give_resources();
            resizing = false;
            if (record.resize_reason != reason || resize_refused != generation)
              event(true, "Resize" + reason, node::resize_pending_text(*pod, {reason, message}));
            record.resize_reason = reason;
            record.resize_message = message;
            hold_resize(generation);
          },
          [this](caf::error&) {
            resizing = false;
            hold_resize(pod->generation());
          });
}

/// Others may end meanwhile, and another version of the pod may ask for less.
void pod_state::hold_resize(std::int64_t generation) {
  resize_refused = generation;
  resize_hold_until = steady_now() + resize_pause;
  wake_in(resize_pause);
  report();
}

void pod_state::give_resources() {
  record.resize_reason.clear();
  auto plan = node::plan_resize(*pod, record);
  runtime::pod_limits wanted{record.sandbox_id, node::pod_limits(*pod), {}};
  std::map<std::string, std::pair<std::string, api::json::object>> given; // Run and resources by name.
  for (auto& each : plan.adapt) {
    const auto spec = node::container_named(*pod, each).spec;
    auto id = record.of(each).current->id;
    wanted.containers[id] = node::container_limits(*pod, spec, node::memory_of(ctx->config.facts));
    given[each] = {id, spec.resources().document()};
  }
  self->request(ctx->config.runtime.pods, ctx->config.runtime_timeout, runtime::resize_atom::value,
                share(std::move(wanted)))
      .then(
          [this, given, restart = plan.restart] {
            resizing = false;
            for (auto& [each, run] : given)
              if (auto& r = record_of(each); r.running() && r.current->id == run.first) r.resources = run.second;
            for (auto& each : restart)
              stop_container(each, node::grace_seconds(*pod),
                             fmt::format("Container {} resize requires restart", each));
            sync();
          },
          [this](caf::error& e) {
            resizing = false;
            event(true, "ResizeError", "Error resizing pod: " + user_text(e));
            hold_resize(pod->generation());
          });
}

} // namespace troupe::actors::kubelet
