#include "actors/cluster/lifecycle/node_host.hpp"
#include "actors/framework/base/response.hpp"
#include <caf/actor_clock.hpp>
#include <caf/scheduled_actor.hpp>
#include <thread>

namespace troupe::actors::cluster {

task<> node_context::pause(std::chrono::milliseconds duration) const {
  if (actor == nullptr) co_return std::this_thread::sleep_for(duration);
  co_await wait_for(*actor, duration);
}

std::chrono::steady_clock::time_point node_context::steady_now() const {
  return actor != nullptr ? actor->self().clock().now() : std::chrono::steady_clock::now();
}

std::chrono::milliseconds node_context::time_until(std::chrono::steady_clock::time_point deadline) const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady_now());
}

} // namespace troupe::actors::cluster
