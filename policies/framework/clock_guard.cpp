#include "policies/framework/clock_guard.hpp"
#include <algorithm>
#include <fmt/format.h>

// The node saves the time every six hours. If it ignores the clock after a boot, its estimate is therefore behind by
// the downtime plus up to six hours. Timestamps, deadlines, expiry and certificate checks use that estimate.
//
// Node, API server and admin certificates are backdated by a day, and a new CA is valid since 1970. A cluster therefore
// survives the correction of a hardware clock that was in local time.
//
// If a larger correction invalidates the certificates of an API server host, its process restarts and issues new ones.
// Containers keep running.

namespace troupe::policies::cluster {

namespace {

constexpr std::chrono::minutes step_tolerance{5};
/// A hardware clock in local time is wrong by less than this.
constexpr std::chrono::days time_zone_error{1};
constexpr std::chrono::days downtime_max{550};
/// A host without a battery catches up after it boots, and a virtual machine after it was paused.
constexpr std::chrono::days correction_max{180};
constexpr std::chrono::minutes correction_period{10};
constexpr std::chrono::hours confirmation_period{1};

bool is_same_setting(api::time_point a, api::time_point b) { return std::chrono::abs(a - b) <= step_tolerance; }

} // namespace

clock_guard::clock_guard(const clock_sample& first, std::optional<api::time_point> last_run)
    : followed_(last_run.value_or(std::max(first.wall, earliest_date)) - first.uptime),
      lower_bound_(followed_ - time_zone_error),
      upper_bound_(last_run ? followed_ + downtime_max : api::time_point::max()), started_(first.uptime) {
  observe(first);
}

bool clock_guard::accepts(const clock_sample& sample) const {
  const auto setting = sample.boot_time();
  if (sample.synchronized || is_same_setting(setting, followed_)) return true;
  if (before_step_back_ && is_same_setting(setting, *before_step_back_)) return true;
  if (setting < lower_bound_) return false;
  if (upper_bound_) return setting <= *upper_bound_;
  // The clock may have been wrong since the start.
  if (!was_synchronized_ && setting < followed_) return true;
  if (setting - followed_ > correction_max) return false;
  if (!was_synchronized_ && sample.uptime - started_ < correction_period) return true;
  return ignored_ && is_same_setting(setting, ignored_->boot_time()) &&
         sample.uptime - ignored_->uptime >= confirmation_period;
}

api::time_point clock_guard::observe(const clock_sample& sample) {
  const auto setting = sample.boot_time();
  if (!accepts(sample)) {
    if (!ignored_ || !is_same_setting(setting, ignored_->boot_time())) ignored_ = sample;
    return followed_ + sample.uptime;
  }
  if (setting < followed_ - step_tolerance) before_step_back_ = followed_;
  followed_ = setting;
  upper_bound_.reset();
  ignored_.reset();
  if (sample.synchronized) {
    was_synchronized_ = true;
    lower_bound_ = setting - time_zone_error;
    before_step_back_.reset();
  }
  return sample.wall;
}

std::string clock_guard::problem() const {
  if (!ignored_) return {};
  const auto error = ignored_->boot_time() - followed_;
  return fmt::format("the host's clock was set to {}, which is {} {} the last plausible time",
                     api::format_time(ignored_->wall), api::human_duration(std::chrono::abs(error)),
                     error.count() < 0 ? "before" : "after");
}

} // namespace troupe::policies::cluster
