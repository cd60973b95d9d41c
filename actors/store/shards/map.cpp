#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/shards/shards.hpp"
#include "policies/framework/health/problems/shard_map_not_loaded.hpp"
#include "policies/framework/health/problems/shard_map_unreadable.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::shards {

api::json::object map_tracker::describe() const {
  boost::system::error_code error;
  return {{"map", map_ ? api::json::parse(encode(*map_), error) : api::json::value()},
          {"mapRevision", revision_},
          {"subscribers", subscribers_.size()}};
}

void map_tracker::shard_0_changed() {
  host_.client_of(std::exchange(watched_, {})).cancel(watch_++);
  if (!host_.members.find(0)) return;
  start_task(load());
  if (confirming_.empty()) return;
  // The previous member may never respond.
  waiting_.insert(waiting_.begin(), confirming_.begin(), confirming_.end());
  start_task(confirm_waiting());
}

task<> map_tracker::load() {
  const auto id = ++watch_;
  const auto found = co_await shard_0().range(map_range()).or_error();
  if (!found) spdlog::debug("shards: load_failed error=\"{}\"", text_of(found.error()));
  if (id != watch_) co_return;
  if (!found) co_return load_failed("read", found.error());
  health::reporter(*host_.self).set(health::shard_map_not_loaded, "read", "");
  take(**found);

  store::watch_request request;
  request.id = id;
  request.keys = map_range().keys;
  request.from = (*found)->header_revision + 1;
  watched_ = host_.members.find(0);
  const auto opened = co_await shard_0().watch(std::move(request)).or_error();
  if (opened) co_return health::reporter(*host_.self).set(health::shard_map_not_loaded, "watch", "");
  if (id == watch_) load_failed("watch", opened.error());
}

void map_tracker::load_failed(const char* step, const caf::error& error) {
  health::reporter(*host_.self)
      .set(health::shard_map_not_loaded, step, fmt::format("cannot {} the shard map: {}", step, text_of(error)));
  host_.self->after("load_map", host_.config.retry_delay, [this, watch = watch_] {
    if (watch == watch_ && host_.members.find(0)) start_task(load());
  });
}

/// Every change is rare and small: what follows it is a new load.
void map_tracker::events(const store::event_batch& batch) {
  if (batch.watch != watch_ || !host_.members.find(0)) return;
  if (batch.events.empty() && batch.ended == store::event_batch::end::open) return shard_0().grant(watch_, 1);
  shard_0().cancel(watch_);
  start_task(load());
}

bool map_tracker::take(const store::mvcc::range_response& found) {
  auto revision = found.kvs.empty() ? 0 : found.kvs.front()->mod_revision;
  if (map_ && revision <= revision_) return true;
  auto stored = stored_map_in(found);
  // Keep the previous map: a default one would direct writes to the wrong shard.
  if (!stored) {
    health::reporter(*host_.self).raise(health::shard_map_unreadable, {}, stored.error().message());
    return false;
  }
  accept(std::move(stored->map), revision);
  return true;
}

void map_tracker::accept(shard_map fresh, store::mvcc::revision revision) {
  health::reporter(*host_.self).clear(health::shard_map_unreadable);
  revision_ = revision;
  map_ = share(std::move(fresh));
  for (auto& s : subscribers_)
    actors::notify(s, changed_atom::value, map_);
  changed_();
}

void map_tracker::subscribe(const caf::actor& subscriber) {
  host_.self->monitor(subscriber);
  subscribers_.push_back(subscriber);
  if (map_) actors::notify(subscriber, changed_atom::value, map_);
}

void map_tracker::unsubscribe(const caf::actor_addr& subscriber) {
  std::erase_if(subscribers_, [&](const auto& each) { return each.address() == subscriber; });
}

caf::result<shared<shard_map>, store::mvcc::revision> map_tracker::confirm() {
  auto promise = host_.self->make_promise<shared<shard_map>, store::mvcc::revision>();
  waiting_.push_back(promise);
  if (confirming_.empty()) start_task(confirm_waiting());
  return promise;
}

/// One read serves all callers that were waiting. It reads the key and not only the revision, so that the response does
/// not depend on the progress of the watch.
task<> map_tracker::confirm_waiting() {
  const auto round = ++confirmation_round_;
  while (!waiting_.empty()) {
    confirming_ = std::exchange(waiting_, {});
    if (!host_.members.find(0)) co_return fail_confirmations("the store is not available");
    const auto found = co_await shard_0().range(map_range()).or_error();
    if (round != confirmation_round_) co_return;
    if (!found || !take(**found)) {
      fail_confirmations(found ? "the shard map cannot be read" : text_of(found.error()));
      continue;
    }
    for (const auto& caller : confirming_)
      caller.deliver(map_, (*found)->header_revision);
    confirming_.clear();
  }
}

void map_tracker::fail_confirmations(const std::string& reason) {
  for (const auto& caller : std::exchange(confirming_, {}))
    caller.deliver(make_error(errc::unavailable, reason));
}

std::optional<shard_map> map_tracker::with_change(std::uint32_t shard, const group_change& change) const {
  const auto* known = find(shard);
  auto next = known && known->in_memory ? change(*known->in_memory) : std::nullopt;
  if (!next) return std::nullopt;
  return policies::cluster::with_group(*map_, shard, std::move(*next));
}

task<bool> map_tracker::change_group(std::uint32_t shard, group_change change) {
  if (map_ && with_change(shard, change) == *map_) co_return true;
  co_return co_await write_group(shard, std::move(change));
}

task<bool> map_tracker::write_group(std::uint32_t shard, group_change change) {
  constexpr int attempts_max = 10;
  try {
    for (int attempt = 0; attempt < attempts_max; ++attempt) {
      auto next = with_change(shard, change);
      if (!host_.members.find(0) || !next) break;
      const auto member = shard_0();
      const auto done = co_await member.txn(map_update(next.value(), revision_));
      if (done->succeeded) {
        if (done->header_revision > revision_) accept(std::move(next.value()), done->header_revision);
        co_return true;
      }
      const auto found = co_await member.range(map_range());
      if (!take(*found)) break;
    }
  } catch (const request_error& error) {
    spdlog::info("shards: map_not_changed error=\"{}\"", error.what());
  }
  co_return false;
}

} // namespace troupe::actors::shards
