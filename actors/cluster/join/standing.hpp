#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/spawn.hpp"
#include <caf/event_based_actor.hpp>
#include <functional>

namespace troupe::actors::join {

/// What the cluster says of this node, in an answer that only the cluster can give.
enum class standing {
  member,
  removed,
  cloned,     ///< Another process runs as this node.
  unrecorded, ///< It is a member, but its record is outdated.
  unanswered, ///< nobody who could be asked has answered: that says nothing
  alone       ///< there is nobody to ask
};

struct standing_config {
  std::function<task<standing>(actor_core&)> ask;
  std::function<void()> removed; ///< The node was taken out of the cluster.
  /// Between the word that it was removed and `removed`, after which it asks again: what others still want of a
  /// control-plane node that leaves is done by then.
  caf::timespan grace{0};
  caf::timespan pause_min{std::chrono::seconds(1)}, pause_max{std::chrono::seconds(15)};
  bool unrecorded = false;        ///< Keep asking, also while linked, until the node's record is up to date.
  std::function<void()> cloned{}; ///< This process runs from a copy of the node's data directory.
};

using standing_actor = caf::typed_actor<
    /// Reports whether the links show that this node is a member.
    caf::reacts_to<peer_atom, bool>>;

struct standing_state {
  static inline const char* name = "standing";
  using self_pointer = stateful<standing_state, standing_actor::base>*;
  explicit standing_state(self_pointer s) : self(s) {}

  void linked(bool to_control_plane);
  task<> ask();
  void answered(standing s);
  void on_timer();

  self_pointer self;
  standing_config config;
  actor_timer timer{self->core(), "check_membership", [this] { on_timer(); }};
  std::int64_t retries = 0;
  bool doubtful = true; ///< The links do not show that the node is a member.
  bool busy = false, told = false;
};

/// Asks whether this node is still a member, unless `(peer_atom, true)` has reported that its links show this. After
/// the start, it first gives the links a moment.
standing_actor::behavior_type watch_standing(standing_state::self_pointer self, standing_config config);

} // namespace troupe::actors::join
