#include "actors/framework/watch/body_client.hpp"
#include "policies/api/partial_object.hpp"

namespace troupe::actors::watch_cache {

task<cached_event_ptr> complete_event(body_client bodies, cached_event_ptr event, bool with_before) {
  const bool removed = event->type == event_type::removed;
  auto before = event->before, after = event->after;
  if (is_partial(before) && (with_before || removed)) {
    const std::span<const object_handle> wanted(&before, 1);
    const auto loaded = co_await bodies.load(wanted, event->revision - 1);
    before = loaded->objects.front();
    // The store has no value at the revision of a removal.
    if (removed) after = api::at_revision(*before, event->revision);
  }
  if (is_partial(after)) {
    const std::span<const object_handle> wanted(&after, 1);
    const auto loaded = co_await bodies.load(wanted, event->revision);
    after = loaded->objects.front();
  }
  if (!with_before) before = {};
  co_return std::make_shared<const cached_event>(event->type, std::move(before), std::move(after), event->revision);
}

} // namespace troupe::actors::watch_cache
