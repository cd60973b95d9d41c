#pragma once
#include "actors/framework/base/actor_core.hpp"
#include "actors/framework/base/ticks.hpp"
#include <caf/scheduled_actor.hpp>

namespace troupe::actors::kubelet {

/// Repeats a callback until its actor exits. The actor keeps a copy, so this object may be a temporary.
struct periodic_call {
  void start() const { start_after(tick_delay(owner.self().clock(), interval)); }
  void start_after(caf::timespan delay) const { owner.after(name, delay, *this); }
  void start_now() const { owner.defer(name, *this); }
  void operator()() const {
    start();
    callback();
  }

  actor_core& owner;
  const char* name;
  caf::timespan interval;
  std::function<void()> callback;
};

} // namespace troupe::actors::kubelet
