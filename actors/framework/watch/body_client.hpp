#pragma once
#include "actors/framework/watch/interface.hpp"
#include <caf/actor_cast.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <span>

/// Reads the bodies of partial objects (policies/api/partial_object.hpp). Partial objects never leave their process, so
/// these messages do not either.
namespace troupe::actors::watch_cache {

struct body_query {
  std::vector<object_handle> objects{};
  std::int64_t at = 0; ///< A revision at which these versions were current, or 0 if none is known.
};

struct body_result {
  /// In the order of the query. Null and complete objects are returned unchanged.
  std::vector<object_handle> objects{};
};

} // namespace troupe::actors::watch_cache

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::watch_cache::body_query>)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::shared<troupe::actors::watch_cache::body_result>)

namespace troupe::actors::watch_cache {

/// Every cache that returns partial objects has this interface.
using body_source_actor = caf::typed_actor<
    /// Returns exactly the given versions, even if the objects have changed since. Needs no quorum. Fails with
    /// `compacted` if the store has dropped a version, with `storage_failed` if one is unreadable, and with
    /// `unavailable` if no member of the store responds.
    caf::replies_to<load_atom, shared<body_query>>::with<shared<body_result>>>;

class body_client : public basic_client<body_source_actor> {
public:
  body_client(actor_core& sender, const watch_cache_actor& cache, caf::timespan timeout)
      : basic_client(sender, caf::actor_cast<body_source_actor>(cache), timeout) {}

  /// The response holds all bodies, so the caller must limit the sum of their `text_bytes`.
  auto load(std::span<const object_handle> objects, std::int64_t at) const {
    return request(load_atom::value, share(body_query{{objects.begin(), objects.end()}, at}));
  }
};

[[nodiscard]] inline bool is_partial(const object_handle& object) noexcept { return object && object->is_partial(); }

[[nodiscard]] inline bool has_partial(const cached_event& event) noexcept {
  return is_partial(event.before) || is_partial(event.after);
}

/// Returns the event with complete objects. Without `with_before`, its `before` is null. Throws `request_error`.
task<cached_event_ptr> complete_event(body_client bodies, cached_event_ptr event, bool with_before);

} // namespace troupe::actors::watch_cache
