#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/api/views/meta_v1.hpp"
#include <string>

namespace troupe::policies::inspection {

/// Where and when a fact was observed. There is no default constructor, so no reason can exist without one.
struct observation {
  observation(std::string observed_source, api::time_point observed_at)
      : source(std::move(observed_source)), time(observed_at) {}

  std::string source; ///< "Event Unhealthy from kubelet, 5 times"
  api::time_point time;
};

[[nodiscard]] observation event_observation(corev1::event event);
/// The time is that of the last transition, or else `now`.
[[nodiscard]] observation condition_observation(const api::json::object& object, metav1::condition condition,
                                                api::time_point now);
/// For something that was read about the object at `now`. `part` completes "the ... of pod/web-1".
[[nodiscard]] observation current_observation(std::string_view part, const api::json::object& object,
                                              api::time_point now);

/// Returns "SOURCE, at TIME".
[[nodiscard]] std::string observation_text(const observation& seen);

[[nodiscard]] api::time_point last_seen(corev1::event event) noexcept;

} // namespace troupe::policies::inspection
