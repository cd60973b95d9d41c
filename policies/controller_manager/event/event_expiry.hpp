#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"

namespace troupe::policies::controllers {

inline const api::group_resource events_type{"", "events"};

/// The default of kube-apiserver's --event-ttl.
inline constexpr std::chrono::hours event_ttl{1};

/// Deletes an Event when `event_ttl` has passed since it was created or last repeated.
[[nodiscard]] plan plan_event_expiry(const api::object_table& events, const api::object_key& key, api::time_point now);

} // namespace troupe::policies::controllers
