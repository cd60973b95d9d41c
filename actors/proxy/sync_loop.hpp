#pragma once
#include "actors/framework/base/timers.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <algorithm>

namespace troupe::actors {

/// Schedules the syncs of an actor that programs the kernel or a daemon, like kube-proxy's BoundedFrequencyRunner. It
/// batches changes, starts no sync while a job is in progress, and backs off after failures.
class sync_loop {
public:
  struct delays {
    caf::timespan batch{}; ///< Requests within this time share one sync.
    caf::timespan retry_min{}, retry_max{};
  };

  sync_loop(actor_core& owner, std::function<void()> sync) : timer_(owner, "sync", std::move(sync)) {}
  void configure(const delays& values) { delays_ = values; }

  /// Schedules a sync if the loop is idle. After a job, the owner requests another sync if it still has changes.
  void request() {
    if (!busy_) timer_.start(std::max(delays_.batch, retry_delay()));
  }
  /// Replaces the scheduled sync, unless a job is in progress.
  void reschedule(caf::timespan delay) {
    if (!busy_) timer_.restart(delay);
  }

  /// Call this before a request to the kernel or daemon. It cancels the scheduled sync.
  void begin_job() {
    busy_ = true;
    timer_.cancel();
  }
  /// Also resets the backoff.
  void end_job() {
    busy_ = false;
    failures_ = 0;
  }
  void end_job_with_backoff() {
    busy_ = false;
    ++failures_;
  }

  [[nodiscard]] bool is_busy() const { return busy_; }
  [[nodiscard]] bool is_idle() const { return !busy_ && !timer_.is_pending(); }
  [[nodiscard]] bool is_retrying() const { return failures_ > 0; }
  /// Zero unless the last job has failed.
  [[nodiscard]] caf::timespan retry_delay() const {
    if (!is_retrying()) return {};
    return policies::queueing::backoff_delay(delays_.retry_min, delays_.retry_max, failures_ - 1);
  }
  [[nodiscard]] std::int64_t retry_delay_ms() const { return retry_delay() / std::chrono::milliseconds(1); }

private:
  actor_timer timer_;
  delays delays_;
  std::int64_t failures_ = 0;
  bool busy_ = false;
};

} // namespace troupe::actors
