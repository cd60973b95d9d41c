#pragma once
#include "actors/framework/health/reporter.hpp"
#include "policies/framework/health/problems/default_object_not_written.hpp"

namespace troupe::actors::cluster {

/// Reports a failed attempt to write an object that every cluster has. Attempts also fail while a cluster starts or
/// elects a leader, so the problem is listed only after a minute.
inline void default_object_failed(caf::local_actor& self, std::string_view subject, std::string_view cause) {
  health::reporter(self).raise(health::default_object_not_written, subject, cause);
}

inline void default_object_written(caf::local_actor& self, std::string_view subject) {
  health::reporter(self).clear(health::default_object_not_written, subject);
}

} // namespace troupe::actors::cluster
