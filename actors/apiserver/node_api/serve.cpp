#include "actors/apiserver/node_api/filtered_cache.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <fmt/format.h>

/// The side of the node: get, list and watch.
namespace troupe::actors::node_api {

namespace {

/// Events of one batch, as of a watch cache.
constexpr std::size_t batch_limit = 256;

} // namespace

caf::result<object_handle> filtered_cache_state::read(const api::object_key& key, std::int64_t at_least) {
  auto promise = self->make_promise<object_handle>();
  when_reached(
      at_least, [=, this]() mutable { promise.deliver(object_handle{objects.find(key)}); },
      [=](caf::error e) mutable { promise.deliver(std::move(e)); });
  return promise;
}

caf::result<shared<watch_cache::list_result>> filtered_cache_state::list(const watch_cache::list_query& query) {
  auto promise = self->make_promise<shared<watch_cache::list_result>>();
  auto serve = [=, this, where = query.where]() mutable {
    watch_cache::list_result out{newest, {}};
    for (auto& object : objects)
      if (where.contains(*object)) out.items.emplace_back(object);
    promise.deliver(share(std::move(out)));
  };
  when_reached(query.at_least, serve, [=](caf::error e) mutable { promise.deliver(std::move(e)); });
  return promise;
}

caf::result<std::int64_t> filtered_cache_state::watch(const watch_cache::watch_query& query,
                                                      const caf::actor& subscriber) {
  if (!available()) return unavailable();
  if (query.after < oldest) return make_error(errc::compacted, fmt::format("{} ({})", query.after, oldest));
  // A number of another filtered cache, of which this one cannot tell what has been seen.
  if (query.after > newest) return make_error(errc::future_revision, fmt::format("{} ({})", query.after, newest));
  auto known = [&](auto& s) { return s.subscriber == subscriber; };
  if (std::ranges::none_of(subscriptions, known)) self->monitor(subscriber);
  if (subscriptions.size() >= config.limits.watches_max) {
    auto first = std::move(subscriptions.front());
    subscriptions.erase(subscriptions.begin());
    expire(first);
    if (first.subscriber != subscriber) leave(first.subscriber);
  }
  subscriptions.push_back(
      {subscriber, query.id, query.where, query.after, std::min(query.credit, config.limits.credit_max)});
  send_events(subscriptions.back());
  return oldest;
}

std::vector<watch_cache::cached_event_ptr> filtered_cache_state::after(std::int64_t& number,
                                                                       const watch_cache::scope& where) const {
  invariant(number >= oldest, "a node's watch continues only within the history");
  std::vector<watch_cache::cached_event_ptr> out;
  const auto bytes_max = std::min(config.limits.page_bytes, watch_cache::remote_batch_bytes);
  std::size_t bytes = 0;
  auto at = std::ranges::upper_bound(events, number, {}, [](auto& e) { return e->revision; });
  for (; at != events.end(); ++at) {
    if (out.size() >= tunable("node_api.batch_events", batch_limit) || bytes >= bytes_max) return out;
    number = (*at)->revision;
    if (where.contains(*(*at)->after)) bytes += out.emplace_back(*at)->after->text_bytes();
  }
  number = newest;
  return out;
}

void filtered_cache_state::send(subscription& s, watch_cache::event_batch batch) {
  s.sender.send({self->core(), body_source, config.limits.call_timeout}, s.subscriber, std::move(batch));
}

void filtered_cache_state::send_events(subscription& s) {
  while (s.credit > 0 && s.sent < newest) {
    // Fallen behind the history: whoever grants credit again is told so.
    if (s.sent < oldest) return;
    watch_cache::event_batch batch;
    batch.id = s.id;
    batch.events = after(s.sent, s.where);
    if (batch.events.empty()) return;
    batch.revision = s.sent;
    --s.credit;
    send(s, std::move(batch));
  }
}

void filtered_cache_state::credit(std::uint64_t id, const caf::actor_addr& subscriber, std::uint32_t batches) {
  auto s =
      std::ranges::find_if(subscriptions, [&](auto& x) { return x.id == id && x.subscriber.address() == subscriber; });
  if (s == subscriptions.end()) return;
  if (s->sent < oldest) {
    auto late = std::move(*s);
    subscriptions.erase(s);
    expire(late);
    return leave(late.subscriber);
  }
  if (batches == 0) return bookmark(id, s->subscriber);
  s->credit = std::min(s->credit + std::min(batches, config.limits.credit_max), config.limits.credit_max);
  send_events(*s);
}

void filtered_cache_state::bookmark(std::uint64_t id, const caf::actor& subscriber) {
  auto tell = [=, this] {
    auto s = std::ranges::find_if(subscriptions, [&](auto& x) { return x.id == id && x.subscriber == subscriber; });
    if (s == subscriptions.end() || s->sent < oldest) return; // The next credit ends a watch that is behind.
    send_events(*s);
    auto sent = s->sent;
    if (!after(sent, s->where).empty()) return; // Out of credit: events come first.
    s->sent = sent;
    watch_cache::event_batch progress;
    progress.id = id;
    progress.revision = s->sent;
    send(*s, std::move(progress));
  };
  when_reached(-1, tell, [](caf::error) {});
}

void filtered_cache_state::cancel(std::uint64_t id, const caf::actor_addr& subscriber) {
  auto s =
      std::ranges::find_if(subscriptions, [&](auto& x) { return x.id == id && x.subscriber.address() == subscriber; });
  if (s == subscriptions.end()) return;
  auto who = s->subscriber;
  subscriptions.erase(s);
  leave(who);
}

/// Stops the monitoring of an actor that has no watch any more.
void filtered_cache_state::leave(const caf::actor& subscriber) {
  if (std::ranges::none_of(subscriptions, [&](auto& s) { return s.subscriber == subscriber; }))
    self->demonitor(subscriber);
}

void filtered_cache_state::down(const caf::actor_addr& who) {
  std::erase_if(subscriptions, [&](auto& s) { return s.subscriber.address() == who; });
}

} // namespace troupe::actors::node_api
