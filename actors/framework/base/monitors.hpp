#pragma once
#include <caf/fwd.hpp>
#include <memory>

namespace troupe::actors {

/// The monitors that one actor has placed on others.
///
/// CAF's monitors keep the observer's memory allocated until the monitored actor exits, so a long-lived actor collects
/// all of its past observers. These release the observer when it exits, and otherwise behave in the same way.
class monitor_set {
public:
  /// Does nothing if `target` is null. CAF's `demonitor` removes the monitor.
  void add(caf::scheduled_actor& self, caf::abstract_actor* target);
  void clear();

private:
  class attachment;
  std::shared_ptr<caf::actor_addr> observer_; ///< Null after the actor has exited
};

} // namespace troupe::actors
