#pragma once
#include "policies/api/time.hpp"
#include <chrono>

/// A credential provider that has timed out is skipped for a while. Otherwise, each queued pull would wait for another
/// timeout.
namespace troupe::policies::oci {

inline constexpr std::chrono::seconds provider_timeout{60}, provider_backoff{30};

/// Returns the end of the backoff after a call that began at `started` has timed out.
[[nodiscard]] inline api::time_point provider_backoff_end(api::time_point started) {
  return started + provider_timeout + provider_backoff;
}

/// The backoff also ends if the clock has stepped far back.
[[nodiscard]] inline bool is_provider_in_backoff(api::time_point backoff_end, api::time_point now) {
  return now < backoff_end && backoff_end - now <= 2 * provider_backoff;
}

} // namespace troupe::policies::oci
