#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/client.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/directory/role.hpp"
#include <atomic>
#include <caf/actor.hpp>
#include <caf/typed_actor.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::store {
struct event_batch;
} // namespace troupe::actors::store

namespace troupe::actors::watch_cache {

enum class event_type : std::uint8_t { added, modified, removed };
/// "ADDED", "MODIFIED", "DELETED".
[[nodiscard]] std::string_view text(event_type t) noexcept;

/// One change of one object. `after` of a removal is the last state with the revision of the removal.
class cached_event {
public:
  cached_event() = default;
  cached_event(event_type t, object_handle b, object_handle a, std::int64_t r)
      : type(t), before(std::move(b)), after(std::move(a)), revision(r) {}
  event_type type = event_type::added;
  object_handle before; ///< null for an addition
  object_handle after;
  std::int64_t revision = 0;

  /// The object as a watcher gets it: what left its selection by a change is told as it was, at the change's revision.
  [[nodiscard]] object_handle shown(event_type seen_as) const;
  /// `{"type":"…","object":…}` and a line feed, encoded once for all watchers that see the event as `seen_as`.
  [[nodiscard]] std::shared_ptr<const std::string> frame(event_type seen_as) const;

private:
  mutable std::atomic<std::shared_ptr<const std::string>> frames_[3];
};
using cached_event_ptr = std::shared_ptr<const cached_event>;

/// What a subscriber gets as `(event_atom, shared<event_batch>)`.
struct event_batch {
  enum class end : std::uint8_t {
    open,
    expired, ///< The next events are not in the history, so the subscriber must list again.
    closed,  ///< The client can resume on another host. Only for watches with `for_client`.
  };
  std::uint64_t id = 0;                 ///< the subscriber's own number of the watch
  std::int64_t revision = 0;            ///< everything in scope up to here has been sent
  std::vector<cached_event_ptr> events; ///< empty: tells the revision only
  end ended = end::open;
};

/// Part of a type: all of it, a namespace, or one object.
struct scope {
  std::string ns, name;
  [[nodiscard]] bool is_all() const noexcept { return ns.empty() && name.empty(); }
  [[nodiscard]] bool contains(const api::object& o) const noexcept {
    return (ns.empty() || o.ns() == ns) && (name.empty() || o.name() == name);
  }
};

struct list_query {
  scope where;
  /// 0: what the cache has now. -1: not older than anything acknowledged before the question. Else: at least this.
  std::int64_t at_least = -1;
  std::size_t limit = 0; ///< of items; 0: all. Does not travel between hosts: who asks from there gets all
  /// Omits unreadable objects if that is safe for the type, instead of failing. Not sent between hosts.
  bool for_informer = false;
  /// The items may be partial objects (body_client.hpp). Otherwise, the cache loads them, and fails with `overloaded`
  /// if they are too large for one response. Not sent between hosts.
  bool accepts_partial = false;
};
struct list_result {
  std::int64_t revision = 0;
  std::vector<object_handle> items; ///< in order of namespace and name
  std::size_t beyond = 0;           ///< how many more there are than the limit let in
};

struct watch_query {
  std::uint64_t id = 0; ///< unique among the watches of the subscriber
  scope where;
  std::int64_t after = 0;    ///< events with higher revisions follow
  std::uint32_t credit = 64; ///< batches under way before the subscriber grants more
  bool for_client = false;   ///< The watch ends when the host loses the quorum. Not sent between hosts.
  /// The events may have partial objects. Otherwise, they suit an informer: an event of such an object has no `before`,
  /// and its removal has only the key. Not sent between hosts.
  bool accepts_partial = false;
};

/// All objects of one resource type in memory, with a window of their history. Directory role: "watch_cache/" + type.
using watch_cache_actor = caf::typed_actor<
    /// One object, null if there is none; `at_least` as in `list_query`. Fails with `future_revision` if that is not
    /// reached in three seconds, `unavailable` while the store is away, and CAF's `request_timeout` if the store does
    /// not say what is newest. A read or list that includes an unreadable object fails with `storage_failed`.
    caf::replies_to<read_atom, std::string, std::string, std::int64_t>::with<object_handle>,
    caf::replies_to<list_atom, shared<list_query>>::with<shared<list_result>>,
    /// Subscribes the actor; answers the oldest revision that can be resumed. Fails with `compacted` if `after` is
    /// older.
    caf::replies_to<watch_atom, shared<watch_query>, caf::actor>::with<std::int64_t>,
    /// Ends the watch of that number of that subscriber.
    caf::reacts_to<cancel_atom, std::uint64_t, caf::actor>,
    /// Grants the watch of that subscriber more batches; 0 asks for a batch that tells the revision.
    caf::reacts_to<credit_atom, std::uint64_t, caf::actor, std::uint32_t>,
    /// From the store.
    caf::reacts_to<event_atom, shared<store::event_batch>>>;

/// A cache on another host, whose list may be too large for one message.
using paged_cache_actor = watch_cache_actor::extend<
    /// Returns the next part of a consistent list of all objects, starting at that position. Position 0 begins a new
    /// list, and an empty page ends it.
    caf::replies_to<list_atom, std::uint64_t>::with<shared<list_result>>>;

/// One event as it travels between hosts.
struct wire_event {
  event_type type = event_type::added;
  object_handle before, after;
  std::int64_t revision = 0;
};
[[nodiscard]] std::vector<wire_event> to_wire(const event_batch& batch);
void from_wire(std::vector<wire_event>&& events, event_batch& batch);

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, wire_event& x) {
  return f(caf::meta::type_name("wire_event"), x.type, x.before, x.after, x.revision);
}
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, event_batch& x) {
  if constexpr (Inspector::reads_state) {
    auto events = to_wire(x);
    return f(caf::meta::type_name("event_batch"), x.id, x.revision, events, x.ended);
  } else {
    std::vector<wire_event> events;
    if (auto err = f(x.id, x.revision, events, x.ended)) return err;
    from_wire(std::move(events), x);
    return {};
  }
}
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, list_query& x) {
  return f(caf::meta::type_name("list_query"), x.where.ns, x.where.name, x.at_least);
}
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, list_result& x) {
  return f(caf::meta::type_name("list_result"), x.revision, x.items);
}
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, watch_query& x) {
  return f(caf::meta::type_name("watch_query"), x.id, x.where.ns, x.where.name, x.after, x.credit);
}

class client : public basic_client<watch_cache_actor> {
public:
  using basic_client::basic_client;
  auto get(const std::string& ns, const std::string& name, std::int64_t at_least) const {
    return request(read_atom::value, ns, name, at_least);
  }
  auto list(shared<list_query> query) const { return request(list_atom::value, std::move(query)); }
  auto watch(shared<watch_query> query) const { return request(watch_atom::value, std::move(query), caller()); }
  void cancel(std::uint64_t id) const { send(cancel_atom::value, id, caller()); }
  void grant(std::uint64_t id, std::uint32_t batches) const { send(credit_atom::value, id, caller(), batches); }
};

} // namespace troupe::actors::watch_cache

namespace troupe::actors::roles {
inline auto watch_cache_of(std::string_view type) {
  return typed_role<watch_cache::watch_cache_actor>("watch_cache/" + std::string(type));
}
} // namespace troupe::actors::roles

// A cache periodically sends its informers the checksum that their objects must have after all earlier batches. The
// checksum travels as the revision of a batch with a marked watch ID. Other subscribers and the informers of older
// releases ignore that ID. The batch costs no credit.
namespace troupe::actors::watch_cache {

inline constexpr std::uint64_t checksum_mark = std::uint64_t{1} << 63;

[[nodiscard]] inline event_batch checksum_batch(std::uint64_t watch, std::uint64_t checksum) {
  return {watch | checksum_mark, static_cast<std::int64_t>(checksum), {}};
}

[[nodiscard]] inline std::optional<std::uint64_t> checksum_in(const event_batch& batch, std::uint64_t watch) {
  if (batch.id != (watch | checksum_mark)) return std::nullopt;
  return static_cast<std::uint64_t>(batch.revision);
}

} // namespace troupe::actors::watch_cache
