#include "actors/kubelet/agent/log_rotator.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/ticks.hpp"
#include "actors/framework/base/tracing.hpp"
#include "policies/framework/health/problems/log_not_rotated.hpp"

namespace troupe::actors::kubelet {

void log_rotator::add(const runtime::container_status& container) {
  const tracing::scope untraced({}, "rotate_logs");
  logs_.emplace(container.id, container.config.log_path);
  if (!running_ && context_.config().disk && context_.config().log_bytes_max != 0) start_task(run());
}

task<> log_rotator::run() {
  running_ = true;
  while (!logs_.empty()) {
    co_await wait_for(context_.self->core(), tick_delay(context_.self->clock(), context_.config().log_interval));
    if (logs_.empty()) break;
    const auto order = share(log_order{context_.config().log_bytes_max, {logs_.begin(), logs_.end()}});
    try {
      const auto large = co_await context_.files().find_large_logs(order);
      for (const auto& id : large)
        start_task(rotate({id}));
    } catch (const request_error& error) {
      health::reporter(*context_.self).record(health::log_not_rotated, context_.node_subject(), error.what());
    }
  }
  running_ = false;
}

task<> log_rotator::rotate(runtime::container_id id) {
  const auto done = co_await context_.cri().rotate_log(id, context_.config().log_files_max).or_error();
  // A container that has exited in the meantime keeps its log as it is.
  if (!done && logs_.contains(id.value))
    health::reporter(*context_.self).record(health::log_not_rotated, logs_.at(id.value), text_of(done.error()));
}

} // namespace troupe::actors::kubelet
