#include "actors/framework/base/guarded_clock.hpp"
#include <ctime>
#include <sys/timex.h>

namespace troupe::actors {

namespace {

api::time_point system_time() { return std::chrono::floor<api::duration>(std::chrono::system_clock::now()); }

api::duration system_uptime() {
  timespec elapsed{};
  ::clock_gettime(CLOCK_BOOTTIME, &elapsed);
  return std::chrono::seconds(elapsed.tv_sec) +
         std::chrono::floor<api::duration>(std::chrono::nanoseconds(elapsed.tv_nsec));
}

/// The kernel clears this status whenever the clock is set. The status describes only the kernel's own time, which
/// differs from this process's under libfaketime.
bool system_is_synchronized() {
  timex status{};
  if (::adjtimex(&status) < 0 || (status.status & STA_UNSYNC) != 0) return false;
  const api::time_point confirmed{std::chrono::seconds(status.time.tv_sec)};
  return std::chrono::abs(system_time() - confirmed) < std::chrono::minutes(1);
}

} // namespace

guarded_clock& guarded_clock::of_process() {
  // It is never destroyed, because I/O threads may read it while the process exits.
  static auto* const instance = new guarded_clock(sources{system_time, system_uptime, system_is_synchronized});
  return *instance;
}

policies::cluster::clock_sample guarded_clock::sample() const {
  return {sources_.wall(), sources_.uptime(), sources_.synchronized()};
}

void guarded_clock::start(std::optional<api::time_point> last_run) {
  const std::lock_guard lock(mutex_);
  guard_.emplace(sample(), last_run);
  follows_ = false;
}

api::time_point guarded_clock::now() {
  const auto wall = sources_.wall();
  if (follows_ && std::chrono::abs(wall - sources_.uptime() - accepted_.load()) < std::chrono::seconds(1)) return wall;
  const std::lock_guard lock(mutex_);
  return observe();
}

std::string guarded_clock::problem() {
  const std::lock_guard lock(mutex_);
  observe();
  return guard_ ? guard_->problem() : std::string();
}

api::time_point guarded_clock::observe() {
  const auto current = sample();
  const auto time = guard_ ? guard_->observe(current) : current.wall;
  accepted_ = time - current.uptime;
  follows_ = !guard_ || guard_->plausible();
  return time;
}

} // namespace troupe::actors
