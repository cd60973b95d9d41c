#pragma once
#include "actors/framework/base/environment.hpp"

namespace troupe::actors {

/// Runs blocking work of which only the latest version matters, such as saving a file. It has a thread only while it
/// works, and it finishes the work even if its actor stops. Where the environment has no threads, it works inline.
class background_job {
public:
  /// Must not use the actor's state. It returns a function that then runs in the actor.
  using work = std::function<std::function<void()>()>;

  /// Replaces work that has not started yet. The work may run more than once.
  void submit(caf::local_actor& owner, const environment& env, work next);

private:
  reloadable<work> latest_;
  std::shared_ptr<std::atomic<std::uint64_t>> pending_ = std::make_shared<std::atomic<std::uint64_t>>(0U);
};

} // namespace troupe::actors
