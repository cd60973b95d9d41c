#pragma once
#include "actors/framework/base/send.hpp"
#include <array>
#include <caf/abstract_actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/execution_unit.hpp>
#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <deque>
#include <utility>

namespace troupe::actors {

/// Lets a foreign thread run the actor that its message wakes, and the first one that this wakes in turn, before
/// `send` returns: who is asked, and whom he has to ask. To wake a worker of the scheduler and to be woken by it cost
/// more than most answers do. Worth it where the thread has nothing else to do than to wait for this one. All others
/// who are woken on the way go to the workers as usual.
class caller_thread final : public caf::execution_unit {
public:
  /// What is left after so many turns of so many messages goes to the workers.
  struct limits {
    int turns = 16;
    std::size_t messages = 16;
  };
  explicit caller_thread(caf::actor_system& system) : caller_thread(system, limits{}) {}
  caller_thread(caf::actor_system& system, limits upto) : execution_unit(&system), upto_(upto) {}

  /// Work without an end goes to the scheduler's workers after a while. An actor that blocks, blocks this thread.
  template <class Handle, class... Ts> void send(const Handle& to, Ts&&... xs) {
    internal::notify(internal::receiver(to), make_envelope(std::forward<Ts>(xs)...), this);
    run();
  }

  void exec_later(caf::resumable* woken) override;

private:
  void run();

  limits upto_;
  std::array<const caf::resumable*, 2> ours_{}; ///< only compared, never followed
  std::deque<caf::resumable*> woken_; ///< those of ours that have something to do, each with a reference of its own
};

} // namespace troupe::actors
