#include "actors/apiserver/watch_cache/state.hpp"
#include <algorithm>

// Ends the watches of API clients while the host has no quorum, so that they can connect to another host. Informers
// keep their watches and their last state. Without a client's watch, no timer runs.
namespace troupe::actors::watch_cache {

void watch_cache_state::schedule_probe() {
  if (std::exchange(probe_scheduled, true)) return;
  // All caches probe at the same time, so they share one wakeup and one round of Raft heartbeats.
  constexpr caf::timespan interval = store::quorum_probe::interval;
  self->delayed_send(self, interval - self->clock().now().time_since_epoch() % interval, status_atom::value);
}

void watch_cache_state::probe_quorum() {
  constexpr auto reason = "WatchesUnavailable";
  probe_scheduled = false;
  if (quorum.confirmed()) {
    health.clear_all(reason);
    if (std::ranges::none_of(subscriptions, &subscription::for_client)) return;
  }
  quorum.tick(self->core(), store);
  schedule_probe();
  if (!quorum.lost()) return;
  health.raise({reason, config.type.text(),
                "this host ends and rejects watches because it cannot reach a quorum of the store",
                "Run 'troupe store members', and start or reconnect the members that are down."});
  for (auto& each : subscriptions)
    if (each.for_client) end_watch(each, event_batch::end::closed);
  remove_ended();
}

} // namespace troupe::actors::watch_cache
