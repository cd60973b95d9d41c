#include "actors/kubelet/pod/pod.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/node/shutdown.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include <algorithm>

namespace troupe::actors::kubelet {

namespace node = policies::node;

namespace {
/// A measurement that takes long is repeated the more seldom, so that it never takes more than two percent of the time.
constexpr int rest_per_work = 50;
} // namespace

void pod_state::arm_usage(caf::timespan pause) {
  if (usage_armed || !ctx->config.disk || !node::has_disk_limits(*pod)) return;
  usage_armed = true;
  self->delayed_send(self, pause, stats_atom::value);
}

void pod_state::look_at_usage() {
  usage_armed = false;
  if (record.ending || node::is_finished(*pod, record)) return;
  auto places = node::volume_places(*pod, directory());
  if (!places) return;
  auto order = node::disk_limits(*pod, record, *places, node::log_directory(ctx->config.logs_dir, *pod));
  auto asked = now();
  auto interval = ctx->config.usage_interval;
  self->request(ctx->config.disk, ctx->config.runtime_timeout, stats_atom::value, share(std::move(order)))
    .then(
      [this, asked, interval](const std::string& exceeded) {
        if (!exceeded.empty()) return evict(exceeded);
        arm_usage(std::max(interval, caf::timespan(now() - asked) * rest_per_work));
      },
      [this, interval](caf::error&) { arm_usage(interval); });
}

void pod_state::evict(std::string message) {
  if (record.ending || !record.reason.empty()) return;
  record.reason = node::evicted_reason;
  record.message = message;
  event(true, node::evicted_reason, std::move(message));
  sync();
}

void pod_state::end_with_machine(std::int64_t seconds) {
  grace_max = seconds;
  if (record.reason.empty() && !record.ending) {
    record.reason = node::shutdown_reason;
    record.message = node::shutdown_message;
  }
  sync();
}

/// A pod that this node has not run yet fails for good if it asks for what the node does not give.
void pod_state::admit() {
  if (!record.sandbox_id.empty() || !record.reason.empty() || pod->deleting()) return;
  auto refused = node::refuse(*pod, ctx->config.abilities);
  if (!refused) refused = misfit;
  if (!refused) return;
  event(true, refused->reason, refused->message);
  record.reason = refused->reason;
  record.message = "Pod was rejected: " + refused->message;
}

/// `activeDeadlineSeconds`: the pod fails for good when its time is over.
void pod_state::look_at_deadline() {
  auto seconds = view().spec().active_deadline_seconds().value_or(0);
  if (seconds <= 0 || !record.reason.empty() || node::is_finished(*pod, record)) return;
  auto end = record.start_time + std::chrono::seconds(seconds);
  if (now() < end) return wake_at(end);
  record.reason = node::deadline_reason;
  record.message = "Pod was active on the node longer than the specified deadline";
  event(false, node::deadline_reason, record.message);
}

} // namespace troupe::actors::kubelet
