#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/problem_kind.hpp"
#include "actors/store/shards/shards.hpp"
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

// The map as shard 0 has it, and who wants to know.
namespace troupe::actors::shards {

constexpr health::problem_kind map_not_loaded{
    "ShardMapNotLoaded", "Run 'troupe store members', and start the members that are away.", std::chrono::minutes(1)};

void shards_state::member_changed(std::uint32_t shard) {
  route();
  if (shard != 0) return;
  if (watched) self->send(std::exchange(watched, {}), cancel_atom::value, watch);
  ++watch;
  if (!members.find(0)) return;
  load();
  if (asking.empty()) return;
  // The previous member may never respond.
  waiting.insert(waiting.begin(), asking.begin(), asking.end());
  ask_confirmation();
}

void shards_state::load() {
  auto asked = ++watch;
  auto again = [=, this] { self->delayed_send(self, config.retry_delay, retry_atom::value, asked); };
  self->request(members.find(0), config.timeout, list_atom::value, share(map_range()))
    .then(
      [=, this](const shared<store::mvcc::range_response>& found) {
        if (asked != watch) return;
        map_not_loaded.set(*self, "read", "");
        take(*found);
        follow(found->header_revision);
      },
      [=, this](caf::error& e) {
        spdlog::debug("shards: load_failed error=\"{}\"", text_of(e));
        if (asked != watch) return;
        map_not_loaded.set(*self, "read", "cannot read the shard map: " + text_of(e));
        again();
      });
}

void shards_state::follow(store::mvcc::revision after) {
  store::watch_request request;
  request.id = watch;
  request.keys = map_range().keys;
  request.from = after + 1;
  auto asked = watch;
  watched = members.find(0);
  self->request(watched, config.timeout, watch_atom::value, share(std::move(request)),
                caf::actor_cast<store::subscriber_actor>(self))
    .then([this](store::mvcc::revision) { map_not_loaded.set(*self, "watch", ""); },
          [=, this](caf::error& e) {
            if (asked != watch) return;
            map_not_loaded.set(*self, "watch", "cannot watch the shard map: " + text_of(e));
            self->delayed_send(self, config.retry_delay, retry_atom::value, asked);
          });
}

/// Every change is rare and small: what follows it is a new load.
void shards_state::events(const store::event_batch& batch) {
  auto shard_0 = members.find(0);
  if (batch.watch != watch || !shard_0) return;
  if (batch.events.empty() && batch.ended == store::event_batch::end::open) {
    self->send(shard_0, credit_atom::value, batch.watch, std::uint32_t{1});
    return;
  }
  self->send(shard_0, cancel_atom::value, batch.watch);
  load();
}

bool shards_state::take(const store::mvcc::range_response& found) {
  auto revision = found.kvs.empty() ? 0 : found.kvs.front()->mod_revision;
  if (map && revision <= map_revision) return true;
  auto stored = stored_map_in(found);
  // Keep the previous map: a default one would direct writes to the wrong shard.
  if (!stored) {
    health::reporter(*self).raise(
        {"ShardMapUnreadable",
         {},
         stored.error(),
         "Upgrade this node to the version that the others run. If it has that version, restore a backup."});
    return false;
  }
  accept(std::move(stored->map), revision);
  return true;
}

void shards_state::accept(shard_map fresh, store::mvcc::revision revision) {
  health::reporter(*self).clear("ShardMapUnreadable");
  map_revision = revision;
  map = share(std::move(fresh));
  for (auto& s : subscribers) actors::notify(s, changed_atom::value, map);
  map_changed();
}

void shards_state::change_map(map_change change, std::function<void(bool)> then, int tries) {
  if (auto next = map ? change(*map) : std::nullopt; next && *next == *map) return then(true);
  confirm_map(std::move(change), std::move(then), tries);
}

void shards_state::confirm_map(map_change change, std::function<void(bool)> then, int tries) {
  auto shard_0 = members.find(0);
  auto next = map ? change(*map) : std::nullopt;
  if (!shard_0 || !next || tries == 0) return then(false);
  auto failed = [=](caf::error& e) {
    spdlog::info("shards: map_not_changed error=\"{}\"", text_of(e));
    then(false);
  };
  self->request(shard_0, config.timeout, write_atom::value, share(map_update(*next, map_revision)))
    .then(
      [=, this, next = share(std::move(*next))](const shared<store::mvcc::txn_response>& done) {
        if (done->succeeded) {
          if (done->header_revision > map_revision) accept(*next, done->header_revision);
          return then(true);
        }
        self->request(shard_0, config.timeout, list_atom::value, share(map_range()))
          .then(
            [=, this](const shared<store::mvcc::range_response>& found) {
              if (take(*found)) confirm_map(change, then, tries - 1);
              else then(false);
            },
            failed);
      },
      failed);
}

void shards_state::subscribe(const caf::actor& subscriber) {
  self->monitor(subscriber);
  subscribers.push_back(subscriber);
  if (map) actors::notify(subscriber, changed_atom::value, map);
}

caf::result<shared<shard_map>, store::mvcc::revision> shards_state::confirm() {
  auto promise = self->make_promise<shared<shard_map>, store::mvcc::revision>();
  waiting.push_back(promise);
  if (asking.empty()) ask_confirmation();
  return promise;
}

/// One question to shard 0 for all that came meanwhile. The key itself is read, and not only the revision: so nothing
/// hangs on how far the watch is.
void shards_state::ask_confirmation() {
  asking = std::exchange(waiting, {});
  const auto round = ++confirmation_round;
  auto fail_all = [this](const std::string& why) {
    for (auto& p : std::exchange(asking, {})) p.deliver(make_error(errc::unavailable, why));
    if (!waiting.empty()) ask_confirmation();
  };
  auto shard_0 = members.find(0);
  if (!shard_0) {
    auto now = std::exchange(asking, {});
    for (auto& p : now) p.deliver(make_error(errc::unavailable, "the store is not available"));
    return;
  }
  self->request(shard_0, config.timeout, list_atom::value, share(map_range()))
      .then(
          [=, this](const shared<store::mvcc::range_response>& found) {
            if (round != confirmation_round) return;
            if (!take(*found)) return fail_all("the shard map cannot be read");
            for (auto& p : std::exchange(asking, {}))
              p.deliver(map, found->header_revision);
            if (!waiting.empty()) ask_confirmation();
          },
          [=, this](caf::error& e) {
            if (round == confirmation_round) fail_all(text_of(e));
          });
}

} // namespace troupe::actors::shards
