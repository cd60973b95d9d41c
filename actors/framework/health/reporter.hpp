#pragma once
#include "policies/framework/health/problem.hpp"
#include <caf/fwd.hpp>
#include <chrono>
#include <memory>
#include <string_view>
#include <vector>

namespace troupe::actors::health {

using policies::health::listed_problem;
using policies::health::problem;

/// Reports the health problems of one actor to the log, the metrics and the inspection API. A problem is identified by
/// its reason and subject, so repeated reports are counted and not logged again.
///
/// All reporters of an actor are equivalent, and any thread can use them. Creating one takes a lock, so keep it in the
/// actor's state if it is used on a hot path.
class reporter {
public:
  /// Only logs. For code that also runs without an actor.
  reporter() = default;
  explicit reporter(caf::local_actor& self);

  /// Lists an ongoing problem until it is cleared or the actor stops. With a `grace` period, the problem is listed and
  /// logged only when it is raised again that long after the first time, which suits a retry loop.
  void raise(problem found, std::chrono::seconds grace = {}) const;
  /// Costs one atomic load if the actor has raised nothing.
  void clear(std::string_view reason, std::string_view subject = {}) const;
  /// Clears the problems with this reason, whatever their subject.
  void clear_all(std::string_view reason) const;
  /// Lists a past incident for an hour, even if the actor stops.
  void record(problem found) const;

  struct source;

private:
  std::shared_ptr<source> source_;
};

/// The current problems and recent incidents of one process.
[[nodiscard]] std::vector<listed_problem> problems_of(caf::actor_system& system);

} // namespace troupe::actors::health
