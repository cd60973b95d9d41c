#include "actors/apiserver/watch_cache/link_pacing.hpp"
#include "actors/framework/base/response.hpp"
#include "net/link/send_queue.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include <caf/scheduled_actor.hpp>

namespace troupe::actors::watch_cache {

bool has_link_backlog(const actor_core& self, const caf::node_id& process) {
  return process != self.self().node() && net::link::is_congested(caf::to_string(process));
}

task<bool> wait_for_link(actor_core& self, caf::node_id process, caf::timespan timeout) {
  constexpr caf::timespan shortest = std::chrono::milliseconds(2), longest = std::chrono::milliseconds(100);
  for (int polls = 0; has_link_backlog(self, process); ++polls) {
    if (timeout <= caf::timespan::zero()) co_return false;
    const auto delay = policies::queueing::backoff_delay(shortest, longest, polls);
    timeout -= delay;
    co_await wait_for(self, delay);
  }
  co_return true;
}

} // namespace troupe::actors::watch_cache
