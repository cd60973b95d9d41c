#pragma once
#include "actors/framework/health/reporter.hpp"

namespace troupe::actors::health {

/// The constant parts of a problem, for a step that reports its result after each attempt.
struct problem_kind {
  const char* reason;
  const char* fix;
  std::chrono::seconds grace{};
  bool warning = false;

  /// Raises the problem, or clears it if `cause` is empty.
  void set(const reporter& to, std::string_view subject, std::string_view cause) const {
    cause.empty() ? to.clear(reason, subject) : to.raise(about(subject, cause), grace);
  }
  void set(caf::local_actor& self, std::string_view subject, std::string_view cause) const {
    set(reporter(self), subject, cause);
  }
  /// Reports a failure that no retry follows.
  void record(caf::local_actor& self, std::string_view subject, std::string_view cause) const {
    reporter(self).record(about(subject, cause));
  }
  [[nodiscard]] problem about(std::string_view subject, std::string_view cause) const {
    return {reason, std::string(subject), std::string(cause), fix, warning};
  }
};

} // namespace troupe::actors::health
