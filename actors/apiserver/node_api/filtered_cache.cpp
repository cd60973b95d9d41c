#include "actors/apiserver/node_api/filtered_cache.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/informer/dated.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/framework/cache_checksum.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <utility>

/// The side of the sources, and the table of events.
namespace troupe::actors::node_api {

using watch_cache::cached_event;
using watch_cache::event_type;

caf::error filtered_cache_state::unavailable() const { return make_error(errc::unavailable, config.type.text()); }

void filtered_cache_state::source_changed() {
  synced = false;
  // Watches go on when the next source has brought everything; meanwhile nothing is told.
  if (!has_source()) return expire_all();
  const auto me = self->core().subscriber();
  if (config.sees == sight::by_reference)
    self->send(reference_source, watch_atom::value, config.type.resource, me, config.node);
  else
    self->send(informer_source, watch_atom::value, me, config.sees == sight::own_pods ? config.node : std::string{});
}

void filtered_cache_state::changed(const informer::update& u) {
  if (u.type != config.type) return;
  if (u.replace && !std::exchange(started, true)) {
    informer::apply(objects, u);
    oldest = newest = u.revision;
  } else if (u.replace) {
    api::object_table next;
    informer::apply(next, u);
    for (const auto& c : informer::difference(objects, next))
      record(c);
  } else {
    for (auto& c : u.changes)
      record(c);
  }
  if (u.replace) synced = true;
  // References date an update by the type's own revision, which may be behind what has been told.
  newest = std::max(newest, u.revision);
  // One update may be longer than the history. Who has credit left then would wait for ever, as it grants no more.
  for (auto at = subscriptions.begin(); at != subscriptions.end();) {
    if (at->credit == 0 || at->sent >= oldest) {
      send_events(*at++);
      continue;
    }
    auto late = std::move(*at);
    at = subscriptions.erase(at);
    expire(late);
    leave(late.subscriber);
  }
}

void filtered_cache_state::record(const informer::change& c) {
  auto& any = c.after ? c.after : c.before;
  if (!any) return;
  auto had = objects.find(any->key());
  if (!c.after && !had) return;
  auto type = !c.after ? event_type::removed : had ? event_type::modified : event_type::added;
  // The node's informer knows what was there before; it is not sent again.
  newest = std::max(c.after ? c.after->revision() : 0, newest + 1);
  events.push_back(
      std::make_shared<const cached_event>(type, object_handle{}, c.after ? c.after : object_handle{had}, newest));
  if (c.after)
    objects.put(c.after);
  else
    objects.erase(any->key());
  constexpr std::size_t event_bytes_max = 2 << 20;
  event_bytes += events.back()->after->memory_bytes();
  while (events.size() > tunable("node_api.history_events", config.limits.history_max) ||
         (event_bytes > event_bytes_max && events.size() > 1)) {
    event_bytes -= events.front()->after->memory_bytes();
    oldest = events.front()->revision;
    events.pop_front();
  }
}

void filtered_cache_state::expire(subscription& s) {
  watch_cache::event_batch last;
  last.id = s.id;
  last.revision = s.sent;
  last.ended = watch_cache::event_batch::end::expired;
  send(s, std::move(last));
}

void filtered_cache_state::expire_all() {
  for (auto& s : std::exchange(subscriptions, {})) {
    expire(s);
    leave(s.subscriber);
  }
}

void filtered_cache_state::send_checksums() {
  constexpr std::chrono::minutes interval{5};
  for (auto& s : subscriptions)
    if (s.where.is_all() && s.sent >= (events.empty() ? oldest : events.back()->revision))
      send(s, watch_cache::checksum_batch(s.id, policies::checksum_of(objects)));
  self->after("send_checksums", policies::cache_check_delay(interval, config.node), [this] { send_checksums(); });
}

void filtered_cache_state::when_reached(std::int64_t at_least, std::function<void()> serve, on_failure fail) {
  if (!available()) return fail(unavailable());
  if (at_least == 0) return serve();
  if (waiting >= tunable("node_api.waiting_reads", config.limits.reads_max, 2))
    return fail(make_error(errc::overloaded, config.type.text()));
  ++waiting;
  auto reached = [=, this](std::int64_t revision) {
    --waiting;
    if (!available()) return fail(unavailable());
    newest = std::max(newest, revision);
    if (at_least > revision) return fail(make_error(errc::future_revision, config.type.text()));
    serve();
  };
  auto failed = [=, this](caf::error& e) {
    --waiting;
    fail(make_error(errc::unavailable, config.type.text() + ": " + text_of(e)));
  };
  // Whatever is asked for: what is committed now is enough, or the revision does not exist. All updates up to it have
  // come by the time of the answer.
  constexpr auto committed = std::int64_t{-1};
  auto timeout = config.limits.read_timeout;
  if (config.sees == sight::by_reference)
    self->request(reference_source, timeout, read_atom::value, config.type.resource, committed).then(reached, failed);
  else
    informer::client(self->core(), informer_source, timeout).wait_for_revision(committed).then(reached, failed);
}

namespace {

api::json::object describe(const filtered_cache_state& s) {
  constexpr std::string_view sights[] = {"everything", "ownPods", "byReference"};
  return {{"node", s.config.node},
          {"type", s.config.type.text()},
          {"sees", sights[static_cast<std::size_t>(s.config.sees)]},
          {"source", s.has_source()},
          {"watchCache", s.cache_is_there},
          {"synced", s.synced},
          {"revision", s.newest},
          {"resumableFrom", s.oldest},
          {"objects", s.objects.size()},
          {"events", s.events.size()},
          {"readsWaiting", s.waiting},
          {"watches", listed(s.subscriptions, [](auto& w) {
             return api::json::object{
                 {"subscriber", w.subscriber.id()}, {"id", w.id}, {"sentUpTo", w.sent}, {"credit", w.credit}};
           })}};
}

} // namespace

filtered_cache_actor::behavior_type filtered_cache(filtered_cache_state::self_pointer self,
                                                   filtered_cache_config config, directory::directory_actor directory) {
  auto& s = self->state;
  s.config = std::move(config);
  self->set_down_handler([=](caf::down_msg& down) { self->state.down(down.source); });
  s.cache_is_there = is_excerpt(s.config.type); // These have none that could go away.
  const dependencies needs(self, directory);
  if (!s.cache_is_there)
    needs.watch(roles::watch_cache_of(s.config.type.text()), [&s](const watch_cache::watch_cache_actor& cache) {
      s.cache_is_there = static_cast<bool>(cache);
      s.body_source = cache;
      if (!cache) s.expire_all();
    });
  if (s.config.sees == sight::by_reference)
    needs.bind(roles::node_references, s.reference_source, [&s] { s.source_changed(); });
  else
    needs.bind(roles::informer_of(s.config.type.text()), s.informer_source, [&s] { s.source_changed(); });
  s.send_checksums();
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](read_atom, const std::string& ns, const std::string& name, std::int64_t at_least) {
        return self->state.read({ns, name}, at_least);
      },
      [=](list_atom, const shared<watch_cache::list_query>& query) { return self->state.list(*query); },
      [=](watch_atom, const shared<watch_cache::watch_query>& query, const caf::actor& subscriber) {
        return self->state.watch(*query, subscriber);
      },
      [=](cancel_atom, std::uint64_t id, const caf::actor& subscriber) {
        self->state.cancel(id, subscriber.address());
      },
      [=](credit_atom, std::uint64_t id, const caf::actor& subscriber, std::uint32_t batches) {
        self->state.credit(id, subscriber.address(), batches);
      },
      [=](event_atom, const shared<store::event_batch>&) {},
      [=](changed_atom, const shared<informer::update>& u) { self->state.changed(*u); },
  };
}

// The side of the node: get, list and watch.

namespace {

/// Events of one batch, as of a watch cache.
constexpr std::size_t batch_limit = 256;

/// Each node gets its own cause. Otherwise the span for one node would become the parent of the span for the next.
void trace_events_for_node(const filtered_cache_config& config, const caf::node_id& process,
                           const watch_cache::event_batch& batch) {
  for (const auto& each : batch.events) {
    const auto key = informer::change_key(*each->after, each->type == event_type::removed);
    const tracing::scope span(tracing::find_cause(key), "node API");
    if (!tracing::is_active()) continue;
    tracing::set_detail(config.type.text() + "/" + each->after->key().text());
    tracing::note_cause(informer::delivery_key(key, process));
  }
}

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
    if (tracing::has_causes()) trace_events_for_node(config, s.subscriber.node(), batch);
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
