#include "actors/framework/events/host_reporter.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/base/send.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::events {

void host_reporter::start(const dependencies& needs, environment_ptr env, source from) {
  env_ = std::move(env);
  from_ = std::move(from);
  condition_ = node_condition(from_.condition);
  needs.bind(roles::event_recorder, recorder_, [this] {
    if (!recorded_.reason.empty()) report(std::exchange(recorded_, {}));
  });
  condition_.bind(needs);
}

void host_reporter::report(const policies::node::component_failure& problem) {
  constexpr std::chrono::minutes repeat_after{30};
  condition_.set(problem.reason, problem.message);
  const auto now = env_->now();
  if (problem == recorded_ && now < recorded_at_ + repeat_after) return;
  recorded_ = problem;
  recorded_at_ = now;
  if (problem.reason.empty()) return;
  spdlog::warn("{}: problem reason={} error=\"{}\"", from_.component, problem.reason, problem.message);
  if (!recorder_) return;
  policies::node::event event{{}, true, problem.reason, problem.message, from_.component, from_.node};
  event.about.kind = "Node";
  event.about.name = event.about.uid = from_.node; // The kubelet refers to its Node in this way too.
  actors::notify(recorder_, event_atom::value, share(events::report{apiserver::node(from_.node), std::move(event)}));
}

} // namespace troupe::actors::events
