#pragma once
#include "actors/framework/base/send.hpp"
#include <caf/abstract_actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/execution_unit.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <cstddef>
#include <utility>
#include <vector>

namespace troupe::actors {

/// Messages that a foreign thread sends in one go. Their receivers wake for a few of them at a time: a worker that is
/// woken for each falls asleep before the next one comes, which costs more than the work.
class burst final : public caf::execution_unit {
public:
  explicit burst(caf::actor_system& system) : execution_unit(&system) {}
  ~burst() override { end(); }

  template <class Handle, class... Ts> void send(const Handle& to, Ts&&... xs) {
    internal::notify(internal::receiver(to), make_envelope(std::forward<Ts>(xs)...), this);
    if (++sent_ == together_max) end();
  }
  /// Nothing more comes for now.
  void end() {
    sent_ = 0;
    for (auto* job : std::exchange(woken_, {})) system().scheduler().enqueue(job);
  }
  void exec_later(caf::resumable* woken) override { woken_.push_back(woken); }

private:
  static constexpr std::size_t together_max = 8;
  std::vector<caf::resumable*> woken_;
  std::size_t sent_ = 0;
};

} // namespace troupe::actors
