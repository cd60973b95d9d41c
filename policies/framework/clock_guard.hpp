#pragma once
#include "policies/api/time.hpp"
#include <optional>
#include <string>

namespace troupe::policies::cluster {

/// No release that has the clock guard ran before this date.
inline constexpr api::time_point earliest_date = std::chrono::sys_days(std::chrono::year(2026) / 1 / 1);

struct clock_sample {
  api::time_point wall{};
  api::duration uptime{};    ///< A clock that cannot be set, and that advances while the host is suspended
  bool synchronized = false; ///< A time service confirms `wall`.

  /// Changes only when the wall clock is set.
  [[nodiscard]] api::time_point boot_time() const { return wall - uptime; }
};

/// Decides whether a node follows the wall clock (docs/guide/recovery.md#wrong-clocks). While the wall clock is
/// implausible, the node's time continues from the last plausible reading.
class clock_guard {
public:
  /// `last_run` is the last plausible time before this start, if the node has saved one.
  clock_guard(const clock_sample& first, std::optional<api::time_point> last_run);

  /// Returns the time that the node must use.
  api::time_point observe(const clock_sample& sample);
  [[nodiscard]] bool plausible() const { return !ignored_; }
  /// Describes the last sample, or returns an empty string if it was plausible.
  [[nodiscard]] std::string problem() const;

private:
  [[nodiscard]] bool accepts(const clock_sample& sample) const;

  // These are boot times, so they need no update as time passes.
  api::time_point followed_;
  api::time_point lower_bound_;
  std::optional<api::time_point> upper_bound_; ///< Set until the first plausible sample
  std::optional<api::time_point> before_step_back_;

  api::duration started_;
  bool was_synchronized_ = false;
  std::optional<clock_sample> ignored_; ///< The first sample after the step that is being ignored
};

} // namespace troupe::policies::cluster
