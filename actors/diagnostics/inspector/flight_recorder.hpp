#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/base/reloadable.hpp"
#include "actors/framework/health/reporter.hpp"
#include "policies/diagnostics/inspector/recording.hpp"
#include <future>
#include <map>

namespace troupe::actors::inspector {

/// Returns the object of each actor that has one, or else its name in `troupe inspect tree`.
[[nodiscard]] std::map<std::uint64_t, std::string> actor_subjects(const caf::actor_system& system);

/// Combines the actors' last messages, their stalls and the slow requests into recordings. It uses no actor, so it
/// works while they hang. Thread safe.
class flight_recorder : public std::enable_shared_from_this<flight_recorder> {
public:
  struct options {
    std::string node, data_dir, version;
    environment_ptr env;
    health::reporter problems;
  };
  flight_recorder(const caf::actor_system& system, options given) : settings(std::move(given)), system_(system) {}

  /// The actor `culprit` comes first, then the stalled actors, then the most recently active ones that fit.
  [[nodiscard]] policies::inspection::flight_recording capture(std::string_view reason,
                                                               std::uint64_t culprit = 0) const;
  /// Captures a recording, and writes it on a new thread. Returns false if the last one is too recent or unfinished.
  bool save(std::string_view reason, std::uint64_t culprit);
  void await_saved(std::chrono::seconds timeout) const;

  const options settings;
  const reloadable<std::map<std::uint64_t, policies::inspection::stall_report>> stalls{}; ///< By actor
  std::atomic<std::uint64_t> skipped{0}; ///< Crashes and stalls without a recording
  /// Each running read of the saved recordings shares the ownership.
  const std::shared_ptr<int> readers = std::make_shared<int>();

private:
  void write(const std::string& content);

  const caf::actor_system& system_;
  std::atomic<bool> is_saving_{false};
  policies::inspection::recording_limiter limiter_; ///< Belongs to the save that is running.
  reloadable<std::shared_future<void>> written_;
};

} // namespace troupe::actors::inspector
