#pragma once
#include "policies/framework/clock_guard.hpp"
#include <atomic>
#include <functional>
#include <mutex>

namespace troupe::actors {

/// The wall clock of a node, as `policies::cluster::clock_guard` filters it. All methods are thread safe.
class guarded_clock {
public:
  struct sources {
    std::function<api::time_point()> wall;
    std::function<api::duration()> uptime;
    std::function<bool()> synchronized;
  };
  explicit guarded_clock(sources from) : sources_(std::move(from)) {}

  /// The clock of `environment::production`.
  [[nodiscard]] static guarded_clock& of_process();

  /// Until this is called, the clock follows every step.
  void start(std::optional<api::time_point> last_run);
  [[nodiscard]] api::time_point now();
  /// Returns why the wall clock is being ignored, or an empty string.
  [[nodiscard]] std::string problem();

private:
  [[nodiscard]] policies::cluster::clock_sample sample() const;
  api::time_point observe();

  sources sources_;
  /// While the wall clock agrees with this boot time, reading it needs no lock and no system call.
  std::atomic<api::time_point> accepted_{api::time_point{}};
  std::atomic<bool> follows_{false};
  std::mutex mutex_;
  std::optional<policies::cluster::clock_guard> guard_;
};

} // namespace troupe::actors
