#include "policies/controller_manager/event/event_expiry.hpp"
#include "policies/api/views/core_v1.hpp"
#include <algorithm>

namespace troupe::policies::controllers {

namespace {

api::time_point last_occurrence(corev1::event record, api::time_point now) {
  auto last = record.metadata().creation_timestamp().value_or(api::time_point{});
  // Clients set these times. A clock that is years ahead must not keep its Events for years.
  for (const auto& reported : {record.last_timestamp(), record.series().last_observed_time()})
    if (reported && *reported <= now + event_ttl) last = std::max(last, *reported);
  return last;
}

} // namespace

plan plan_event_expiry(const api::object_table& events, const api::object_key& key, api::time_point now) {
  plan out;
  const auto found = events.find(key);
  if (!found || found->deleting()) return out;
  const auto expiry = last_occurrence(corev1::event(*found), now) + event_ttl;
  if (expiry > now) {
    out.look_again_after(expiry - now);
    return out;
  }
  auto deletion = remove(events_type, *found);
  deletion.resource_version = std::to_string(found->revision());
  out.then(std::move(deletion));
  out.reason = "the event has expired";
  return out;
}

} // namespace troupe::policies::controllers
