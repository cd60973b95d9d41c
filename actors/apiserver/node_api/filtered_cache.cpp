#include "actors/apiserver/node_api/filtered_cache.hpp"
#include "actors/apiserver/node_api/excerpts.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/dated.hpp"
#include "actors/framework/informer/difference.hpp"
#include "actors/framework/watch/checksum.hpp"
#include "policies/framework/cache_checksum.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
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

} // namespace troupe::actors::node_api
