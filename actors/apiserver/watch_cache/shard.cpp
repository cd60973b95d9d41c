#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/completion.hpp"
#include "actors/framework/base/error.hpp"
#include <algorithm>
#include <caf/send.hpp>

/// Which shard is followed. When the type moves, the old shard is read up to its fence, and the new one from where its
/// changes begin: no watcher notices.
namespace troupe::actors::watch_cache {

void watch_cache_state::member_changed(std::uint32_t shard) {
  if (shard != here.shard || !placed) return;
  if (store) self->send(store, cancel_atom::value, store_watch);
  ++store_watch;
  ++feed;
  if (loaded) {
    // All members have the same history, so the watch resumes at the cache's revision.
    store = members.find(here.shard);
    if (store) start_task(begin_watch());
  } else {
    store_changed();
  }
  if (anchoring && store)
    ask_revision(); // The previous member may never respond.
  else
    ask_waiting();
}

void watch_cache_state::map_changed(const shared<shards::shard_map>& map) {
  members.follow(*map);
  auto where = policies::cluster::where_of(*map, config.type.text());
  if (std::exchange(placed, true) && where == wanted) return;
  wanted = where;
  if (!loaded) { // Nobody has seen anything that had to go on.
    here = wanted;
    store_changed();
    return ask_waiting();
  }
  if (wanted.moves == here.moves) {
    here = wanted;
    // What the shard has above its fence is not of this type.
    for (auto& r : waiting)
      if (r.anchored) r.at_least = capped(r.at_least);
    return serve_ready();
  }
  here.fence = wanted.until;
  follow_type();
}

/// Goes over to the shard where the type is now, when all of the former one has been seen.
void watch_cache_state::follow_type() {
  if (wanted.moves == here.moves) return;
  bool next = wanted.moves == here.moves + 1; // Else `until` is a revision of a shard that was missed.
  if (next && data.revision() < wanted.until) {
    // A member that lags responds at once with its old revision, so a request per response would be a busy loop.
    if (std::exchange(is_fence_polled, true)) return;
    if (store) self->send(store, credit_atom::value, store_watch, std::uint32_t{0});
    self->after("poll_fence", config.retry_delay, [this] {
      is_fence_polled = false;
      if (loaded) follow_type();
    });
    return;
  }
  if (store) self->send(store, cancel_atom::value, store_watch);
  ++store_watch;
  here = wanted;
  store = members.find(here.shard);
  // Somebody may have been told of a later revision before the fence was known.
  if (!next || data.revision() > here.since) return lose_store();
  data.apply({}, here.since);
  if (store) start_task(begin_watch());
  serve_ready();
  ask_waiting();
}

/// Reads that came while the type was between two shards.
void watch_cache_state::ask_waiting() {
  if (anchoring || !store) return;
  if (std::any_of(waiting.begin(), waiting.end(), [](auto& r) { return r.at_least < 0; })) ask_revision();
}

std::int64_t watch_cache_state::capped(std::int64_t revision) const {
  return here.fence ? std::min(revision, *here.fence) : revision;
}

task<watch_cache_state::confirmed_place> watch_cache_state::confirm_place() {
  if (!shards) throw request_error(make_error(errc::unavailable, "the shard map"));
  const auto response = co_await shards::client(self->core(), shards, config.store_timeout).current_map();
  const auto before = here.moves;
  map_changed(std::get<0>(response));
  co_return confirmed_place{before == wanted.moves, std::get<1>(response)};
}

void watch_cache_state::ask_revision() {
  anchoring = static_cast<bool>(store);
  if (!store) return; // The reads wait for the next member.
  const auto round = ++anchor_round;
  // The reads share one request, which continues the first trace among them.
  const auto traced = std::ranges::find_if(waiting, [](const auto& each) { return each.at_least < 0 && each.cause; });
  const tracing::scope span(tracing::rejoin, traced == waiting.end() ? tracing::context() : traced->cause, "read");
  if (config.sharded) return start_task(read_shard_revision(round));
  member_client().committed_revision().then(
      [this, round](std::int64_t revision) {
        if (round == anchor_round) anchored(revision);
      },
      [this, round](const caf::error& error) { anchor_failed(round, error); });
}

/// The shard's revision is valid only if the type is still there, so this reads the map at the same time. Unlike with
/// `when_all`, the first error fails the waiting reads at once.
task<> watch_cache_state::read_shard_revision(std::uint64_t round) {
  const auto moves = here.moves;
  const bool in_first_shard = here.shard == 0; // The map comes with the revision of that shard.
  completion<std::int64_t> own_revision;
  if (!in_first_shard)
    member_client().committed_revision().then([done = own_revision.callback()](std::int64_t found) { done(found); },
                                              [this, round, done = own_revision.callback()](const caf::error& error) {
                                                anchor_failed(round, error);
                                                done(0);
                                              });
  confirmed_place place;
  try {
    place = co_await confirm_place();
  } catch (const request_error& error) {
    co_return anchor_failed(round, error.cause());
  }
  auto revision = place.first_shard_revision;
  if (!in_first_shard) revision = co_await own_revision;
  if (round != anchor_round) co_return;
  if (wanted.moves == moves) co_return anchored(revision);
  anchoring = false;
  if (wanted.moves == here.moves) ask_waiting();
}

void watch_cache_state::anchor_failed(std::uint64_t round, const caf::error& e) {
  if (round != anchor_round) return;
  ++anchor_round; // The other response of this round must be ignored.
  anchoring = false;
  for (auto& r : std::exchange(waiting, {}))
    r.fail(make_error(errc::unavailable, text_of(e)));
  ask_for_unanchored();
}

void watch_cache_state::anchored(std::int64_t revision) {
  anchoring = false;
  quorum.confirm();
  revision = capped(revision);
  bool behind = !loaded || data.revision() < revision;
  for (auto& r : waiting)
    if (r.at_least < 0) r.at_least = revision, r.anchored = true;
  // Other types' writes have moved the store on: the batch that tells so follows all events before it.
  if (behind && loaded && store) self->send(store, credit_atom::value, store_watch, std::uint32_t{0});
  serve_ready();
  ask_for_unanchored();
}

void watch_cache_state::ask_for_unanchored() {
  if (unanchored.empty()) return;
  for (auto& r : std::exchange(unanchored, {}))
    waiting.push_back(std::move(r));
  ask_revision();
}

} // namespace troupe::actors::watch_cache
