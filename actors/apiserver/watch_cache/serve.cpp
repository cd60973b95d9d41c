#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/apiserver/interface/unreadable.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <caf/actor_clock.hpp>

/// The side of the readers: get, list and watch.
namespace troupe::actors::watch_cache {

namespace {
using policies::mutations::bug;
/// Events of one batch: enough to amortize the message, small enough to spread the work.
constexpr std::size_t batch_limit = 256;
/// A batch for another host must fit into a frame of a link. Otherwise, each attempt to resume would close the link.
constexpr std::size_t remote_batch_bytes = 4 << 20;
constexpr auto tick_interval = caf::timespan{std::chrono::milliseconds(250)};
} // namespace

caf::error watch_cache_state::read_error(const api::object_key& key) const {
  const auto found = data.unreadable().find(key);
  return found == data.unreadable().end() ? caf::error() : make_error(errc::storage_failed, found->second.cause);
}

caf::error watch_cache_state::list_error(const list_query& query) const {
  const auto* found = data.unreadable_in(query.where);
  if (!found || (query.for_informer && policies::pipeline::informers_may_omit_unreadable(config.type))) return {};
  return make_error(errc::storage_failed, found->cause);
}

caf::result<object_handle> watch_cache_state::read(const api::object_key& key, std::int64_t at_least) {
  if (loaded && at_least == 0 && data.unreadable().empty()) return data.find(key);
  auto promise = self->make_promise<object_handle>();
  auto serve = [=, this]() mutable {
    if (auto error = read_error(key)) promise.deliver(std::move(error));
    else promise.deliver(data.find(key));
  };
  wait({at_least, {}, std::move(serve), [=](caf::error e) mutable { promise.deliver(std::move(e)); }});
  return promise;
}

shared<list_result> watch_cache_state::result_of(const list_query& query) const {
  auto [items, beyond] = data.list(query.where, query.limit);
  return share(list_result{data.revision(), std::move(items), beyond});
}

caf::result<shared<list_result>> watch_cache_state::list(const shared<list_query>& query) {
  if (loaded && query->at_least == 0 && data.unreadable().empty()) return result_of(*query);
  auto promise = self->make_promise<shared<list_result>>();
  auto serve = [=, this]() mutable {
    if (auto error = list_error(*query)) promise.deliver(std::move(error));
    else promise.deliver(result_of(*query));
  };
  wait({query->at_least, {}, std::move(serve), [=](caf::error e) mutable { promise.deliver(std::move(e)); }});
  return promise;
}

void watch_cache_state::wait(waiting_read r) {
  r.deadline = self->clock().now() + config.read_timeout;
  if (!ticking) {
    ticking = true;
    self->delayed_send(self, tick_interval, tick_atom::value);
  }
  if (r.at_least < 0) {
    if (anchoring) return unanchored.push_back(std::move(r));
    waiting.push_back(std::move(r));
    return ask_revision();
  }
  bool behind = r.at_least > data.revision();
  waiting.push_back(std::move(r));
  if (!loaded || !behind) return serve_ready();
  if (store) self->send(store, credit_atom::value, store_watch, std::uint32_t{0});
}

void watch_cache_state::serve_ready() {
  if (!loaded) return;
  auto ready = std::stable_partition(waiting.begin(), waiting.end(), [&](auto& r) {
    return r.at_least < 0 || r.at_least > data.revision();
  });
  std::vector<waiting_read> served(std::make_move_iterator(ready), std::make_move_iterator(waiting.end()));
  waiting.erase(ready, waiting.end());
  for (auto& r : served) r.serve();
}

void watch_cache_state::fail_late(std::vector<waiting_read>& reads) {
  auto now = self->clock().now();
  auto late = std::stable_partition(reads.begin(), reads.end(), [&](auto& r) { return r.deadline > now; });
  std::vector<waiting_read> failed(std::make_move_iterator(late), std::make_move_iterator(reads.end()));
  reads.erase(late, reads.end());
  for (auto& r : failed) {
    if (!loaded || !store) r.fail(make_error(errc::unavailable, config.type.text()));
    // Nobody could say what is newest. That the revision is too large would make clients ask again and again.
    else if (r.at_least < 0) r.fail(caf::make_error(caf::sec::request_timeout));
    else r.fail(make_error(errc::future_revision, config.type.text()));
  }
}

void watch_cache_state::tick() {
  ticking = false;
  fail_late(waiting);
  fail_late(unanchored);
  if (waiting.empty() && unanchored.empty()) return;
  ticking = true;
  if (loaded && store) self->send(store, credit_atom::value, store_watch, std::uint32_t{0});
  self->delayed_send(self, tick_interval, tick_atom::value);
}

void watch_cache_state::forget_old() {
  constexpr std::size_t parts = 5; // Of the age, so that an event lives a fifth longer at the most.
  send_to_all(); // Who has nothing to be told of is up to date, and stays.
  ages.push_back(data.revision());
  if (ages.size() > parts) {
    data.forget(ages.front());
    ages.pop_front();
  }
  self->delayed_send(self, config.history_age / parts, remove_atom::value);
}

caf::result<std::int64_t> watch_cache_state::watch(const watch_query& query, const caf::actor& subscriber) {
  if (!loaded) return make_error(errc::unavailable, config.type.text());
  if (query.for_client && quorum.lost())
    return make_error(errc::unavailable, "this host cannot reach a quorum of the store");
  if (query.after < data.oldest())
    return make_error(errc::compacted, fmt::format("{} ({})", query.after, data.oldest()));
  self->monitor(subscriber);
  auto sent = active(bug::late_resume) ? query.after + 1 : query.after;
  subscriptions.push_back({subscriber, query.id, query.where, sent, query.credit, query.for_client});
  if (query.for_client) schedule_probe();
  send_events(subscriptions.back());
  return data.oldest();
}

void watch_cache_state::end_watch(subscription& s, event_batch::end reason) {
  s.ended = true;
  actors::notify(s.subscriber, event_atom::value, share(event_batch{s.id, s.sent, {}, reason}));
}

void watch_cache_state::remove_ended() {
  std::erase_if(subscriptions, [](const subscription& s) { return s.ended; });
}

void watch_cache_state::send_to_all() {
  for (auto& s : subscriptions) send_events(s);
  remove_ended();
}

void watch_cache_state::send_events(subscription& s) {
  if (s.sent < data.oldest() && !active(bug::skipped_events)) return end_watch(s, event_batch::end::expired);
  while (s.credit > 0 && s.sent < data.revision()) {
    event_batch batch;
    batch.id = s.id;
    auto sent = s.sent;
    const auto bytes = s.subscriber.node() == self->node() ? 0 : tunable("watch_cache.batch_bytes", remote_batch_bytes);
    batch.events = data.after(sent, s.where, tunable("watch_cache.batch_events", batch_limit), bytes);
    s.sent = sent;
    if (batch.events.empty()) return; // Nothing in scope: told with the next batch, or when it is asked for.
    batch.revision = sent;
    --s.credit;
    actors::notify(s.subscriber, event_atom::value, share(std::move(batch)));
  }
}

void watch_cache_state::credit(std::uint64_t id, const caf::actor_addr& subscriber, std::uint32_t batches) {
  auto s = std::find_if(subscriptions.begin(), subscriptions.end(),
                        [&](auto& x) { return x.id == id && x.subscriber.address() == subscriber; });
  if (s == subscriptions.end()) return;
  if (batches > 0) {
    s->credit += batches;
    send_events(*s);
    if (s->ended) remove_ended();
    return;
  }
  // A bookmark must include all that the store has committed. Without a quorum there is none, and the subscriber asks
  // again later.
  wait({-1, {}, [this, id, to = s->subscriber] { send_bookmark(id, to); }, [](const caf::error&) {}});
}

void watch_cache_state::send_bookmark(std::uint64_t id, const caf::actor& subscriber) {
  const auto s = std::ranges::find_if(subscriptions, [&](auto& x) { return x.id == id && x.subscriber == subscriber; });
  if (s == subscriptions.end()) return;
  send_events(*s);
  if (s->ended) return remove_ended();
  if (s->sent < data.revision()) return; // Out of credit: events come first.
  actors::notify(subscriber, event_atom::value, share(event_batch{id, s->sent, {}}));
}

void watch_cache_state::cancel(std::uint64_t id, const caf::actor_addr& subscriber) {
  std::erase_if(subscriptions, [&](auto& s) { return s.id == id && s.subscriber.address() == subscriber; });
}

void watch_cache_state::down(const caf::actor_addr& who) {
  std::erase_if(subscriptions, [&](auto& s) { return s.subscriber.address() == who; });
}

} // namespace troupe::actors::watch_cache
