#pragma once
#include "actors/framework/base/environment.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/events/interface.hpp"
#include "actors/framework/events/node_conditions.hpp"

namespace troupe::actors::events {

/// Reports the current problem of one of a host's tasks in the log, as a Warning Event about the Node, and as a node
/// condition. Only a host that runs containers gets the condition. The reporter must be part of its actor's state.
class host_reporter {
public:
  struct source {
    std::string node, component, condition;
  };

  void start(const dependencies& needs, environment_ptr env, source from);
  /// An empty reason clears the condition. Call this regularly: it repeats an Event before the Event expires.
  void report(const policies::node::component_failure& problem);

private:
  environment_ptr env_;
  source from_;
  node_condition condition_{""};
  recorder_actor recorder_;
  policies::node::component_failure recorded_;
  api::time_point recorded_at_;
};

} // namespace troupe::actors::events
