#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/message.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/api/object_table.hpp"
#include <caf/actor.hpp>
#include <caf/typed_actor.hpp>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors::informer {

/// One object as it was and as it is. No `before`: it is new to the subscriber; no `after`: it is gone.
struct change {
  object_handle before, after;
};

/// The revision of objects that a host has read from its disk.
inline constexpr std::int64_t restored_revision = -1;

/// What a subscriber gets as `(changed_atom, shared<update>)`. The first one has `replace` set and brings everything
/// as additions; later ones have it set again where the informer had to list anew: then the subscriber drops what it
/// had.
struct update {
  api::group_resource type;
  bool replace = false;
  std::int64_t revision = 0; ///< the subscriber has seen everything up to here
  std::vector<change> changes;
  /// All objects as they are after the changes, shared by everybody in the process. Subscribers to a part, and those on
  /// another host, get the changes alone.
  std::optional<api::object_table> all{};

  /// Whether the objects may be outdated. Such an update has `replace` set, and so does the first live one.
  [[nodiscard]] bool restored() const { return revision == restored_revision; }
};

/// The process's copy of one resource type, kept up to date by watch. Directory role: "informer/" + type.text(), as in
/// "informer/pods" or "informer/deployments.apps".
using informer_actor = caf::typed_actor<
    /// Subscribes the actor, until it dies. For pods the string may name a node: then the subscriber sees only pods
    /// bound to it. Empty for everything.
    caf::reacts_to<watch_atom, caf::actor, std::string>,
    /// From the watch cache: a batch of events, or the need to list again.
    caf::reacts_to<event_atom, shared<watch_cache::event_batch>>>;

/// An actor that subscribes to informers.
using follower_actor = caf::typed_actor<
    /// Objects of a type that it follows have changed.
    caf::reacts_to<changed_atom, shared<update>>>;

template <class Inspector> typename Inspector::result_type inspect(Inspector& f, change& x) {
  return f(caf::meta::type_name("change"), x.before, x.after);
}
template <class Inspector> typename Inspector::result_type inspect(Inspector& f, update& x) {
  return f(caf::meta::type_name("update"), x.type.group, x.type.resource, x.replace, x.revision, x.changes);
}

} // namespace troupe::actors::informer
