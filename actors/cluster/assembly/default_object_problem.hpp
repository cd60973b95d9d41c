#pragma once
#include "actors/framework/health/reporter.hpp"

namespace troupe::actors::cluster {

/// Reports a failed attempt to write an object that every cluster has. Attempts also fail while a cluster starts or
/// elects a leader, so the problem is listed only after a minute.
inline void default_object_failed(caf::local_actor& self, std::string subject, std::string_view cause) {
  health::reporter(self).raise(
      {"DefaultObjectNotWritten", std::move(subject), std::string(cause),
       "Check that the API accepts writes, and that no admission webhook or policy rejects this object."},
      std::chrono::minutes(1));
}

inline void default_object_written(caf::local_actor& self, std::string_view subject) {
  health::reporter(self).clear("DefaultObjectNotWritten", subject);
}

} // namespace troupe::actors::cluster
