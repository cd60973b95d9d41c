#include "actors/kubelet/pod/pod_eviction.hpp"
#include "policies/kubelet/node/eviction.hpp"
#include "policies/kubelet/pod/pod_plan.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include <algorithm>

namespace troupe::actors::kubelet {

namespace {

namespace node = policies::node;

/// A slow measurement is repeated less often, so that it takes at most two percent of the time.
constexpr int idle_per_busy = 50;

} // namespace

void pod_eviction::schedule(caf::timespan delay) {
  const tracing::scope untraced({}, "measure_disk_usage");
  if (context_.config().disk && node::has_disk_limits(*context_.pod)) timer_.start(delay);
}

task<> pod_eviction::measure_disk_usage() {
  if (context_.record.ending || node::is_finished(*context_.pod, context_.record)) co_return;
  const auto places = node::volume_places(*context_.pod, context_.directory());
  if (!places) co_return;
  const auto& config = context_.config();
  const auto limits = share(node::disk_limits(*context_.pod, context_.record, *places, context_.directory(),
                                              node::log_directory(config.logs_dir, *context_.pod)));
  const auto started = context_.now();
  const auto exceeded = co_await context_.files().find_exceeded(limits).or_error();
  if (!exceeded) {
    context_.event(true, "DiskUsageUnknown", "Storage limits are not enforced: " + user_text(exceeded.error()));
    co_return watch_disk_usage();
  }
  if (*exceeded < limits->size()) co_return evict(node::evicted_reason, (*limits)[*exceeded].exceeded);
  schedule(std::max(config.usage_interval, caf::timespan(context_.now() - started) * idle_per_busy));
}

void pod_eviction::evict(std::string_view reason, std::string message) {
  if (context_.record.ending || !context_.record.reason.empty()) return;
  context_.record.reason = reason;
  context_.record.message = message;
  context_.event(true, reason, std::move(message));
  context_.sync();
}

void pod_eviction::check_deadline() {
  const auto seconds = context_.view().spec().active_deadline_seconds().value_or(0);
  if (seconds <= 0 || !context_.record.reason.empty() || node::is_finished(*context_.pod, context_.record)) return;
  const auto deadline = context_.record.start_time + std::chrono::seconds(seconds);
  if (context_.now() < deadline) return context_.wake_at(deadline);
  context_.record.reason = node::deadline_reason;
  context_.record.message = "Pod was active on the node longer than the specified deadline";
  context_.event(false, node::deadline_reason, context_.record.message);
}

} // namespace troupe::actors::kubelet
