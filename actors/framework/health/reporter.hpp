#pragma once
#include "policies/framework/health/problem.hpp"
#include <caf/fwd.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace troupe::actors::health {

using namespace policies::health; // Actors and policies both write `health::quorum_lost`.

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

  /// Lists an ongoing problem until it is cleared or the actor stops. `grace` overrides the catalog's grace period.
  void raise(const problem_kind& kind, std::string_view subject, std::string_view cause,
             std::optional<seconds> grace = {}) const;
  void raise(problem found, std::optional<seconds> grace = {}) const;
  /// Raises the problem, or clears it if `cause` is empty.
  void set(const problem_kind& kind, std::string_view subject, std::string_view cause) const;
  /// Also applies to other kinds with the same reason. Costs one atomic load if the actor has raised nothing.
  void clear(const problem_kind& kind, std::string_view subject = {}) const;
  /// Clears the problems with this kind's reason, whatever their subject.
  void clear_all(const problem_kind& kind) const;
  /// Lists a past incident for an hour, even if the actor stops.
  void record(const problem_kind& kind, std::string_view subject, std::string_view cause) const;
  void record(problem found) const;

  struct source;

private:
  std::shared_ptr<source> source_;
};

/// The current problems and recent incidents of one process.
[[nodiscard]] std::vector<listed_problem> problems_of(caf::actor_system& system);

} // namespace troupe::actors::health
