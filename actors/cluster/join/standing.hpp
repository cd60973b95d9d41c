#pragma once
#include "actors/framework/base/atoms.hpp"
#include "actors/framework/base/spawn.hpp"
#include "actors/framework/directory/interface.hpp"
#include <caf/event_based_actor.hpp>
#include <functional>
#include <optional>

namespace troupe::actors::join {

/// The result of one check-in. Only an API server that TLS has verified can give the first four.
enum class standing : std::uint8_t {
  member,
  removed,
  cloned,     ///< Another process runs as this node.
  unrecorded, ///< It is a member, but its record is outdated.
  unanswered, ///< No API server has responded, which proves nothing.
  alone       ///< The cluster has no other API server.
};

struct standing_config {
  std::function<task<standing>(actor_core&)> ask; ///< Checks in once, at every known address
  std::function<void()> removed;                  ///< The node was removed from the cluster.
  /// If set, a removal counts only when a second check-in confirms it after this time. A control-plane node finishes
  /// its open requests meanwhile.
  caf::timespan grace{0};
  caf::timespan pause_min{std::chrono::seconds(1)}, pause_max{std::chrono::seconds(15)};
  bool unrecorded = false;        ///< Keep checking in, also while linked, until the node's record is up to date.
  std::function<void()> cloned{}; ///< This process runs from a copy of the node's data directory.
  directory::directory_actor directory{}; ///< If set, a worker checks in after each change of the store's history.
};

using standing_actor = caf::typed_actor<
    /// Reports whether the links show that this node is a member.
    caf::reacts_to<peer_atom, bool>>;

struct standing_state {
  static inline const char* name = "standing";
  using self_pointer = stateful<standing_state, standing_actor::base>*;
  explicit standing_state(self_pointer s) : self(s) {}

  task<> run();
  void set_linked(bool linked);
  void history_changed();
  [[nodiscard]] bool must_check_in() const { return !is_linked || config.unrecorded; }
  /// Without a timeout, this waits until the links change.
  task<> wait(std::optional<caf::timespan> timeout);
  void end_wait();

  self_pointer self;
  standing_config config;
  actor_timer timer{self->core(), "check_membership", [this] { end_wait(); }};
  std::function<void()> resume; ///< Set while `run` waits
  std::int64_t retries = 0;
  std::uint64_t histories = 0; ///< Counts the providers of `followed_history`.
  bool is_linked = false, is_removal_pending = false;
};

/// Repeats the node's check-in, with backoff, while its record is outdated or it has no link to the control plane.
standing_actor::behavior_type watch_standing(standing_state::self_pointer self, standing_config config);

} // namespace troupe::actors::join
