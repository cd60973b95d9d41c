#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/informer/apply.hpp"
#include "actors/framework/informer/batching.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/framework/informer/history.hpp"
#include "actors/framework/informer/state.hpp"
#include "actors/framework/watch/interface.hpp"
#include "policies/api/partial_object.hpp"
#include "policies/framework/cache_checksum.hpp"
#include "policies/framework/health/problems/informer_inconsistent.hpp"
#include "policies/framework/health/problems/informer_stale.hpp"
#include "policies/framework/queueing/backoff.hpp"
#include "policies/framework/residency.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>
#include <utility>

namespace troupe::actors::informer {

namespace {

/// A subscriber that names a node sees the pods that are bound to it, or the Node itself.
std::string_view node_of(const object_handle& object) {
  if (!object) return {};
  return object->kind() == "Node" ? object->name() : api::string_at(object->spec(), {"nodeName"});
}

/// The change as one node sees it: a pod comes when it is bound to the node.
change seen_by(const std::string& node, const change& c) {
  return {node_of(c.before) == node ? c.before : object_handle{}, node_of(c.after) == node ? c.after : object_handle{}};
}

void index_by_node(tables_by_node& tables, const change& c) {
  const auto from = node_of(c.before), to = node_of(c.after);
  if (!to.empty()) tables[std::string(to)].put(c.after);
  const auto left = from == to ? tables.end() : tables.find(from);
  if (left == tables.end()) return;
  left->second.erase(c.before->key());
  if (left->second.empty()) tables.erase(left);
}

constexpr caf::timespan refill_interval = std::chrono::seconds(10);

bool accepts_batches(const outbox& to) { return to.subscriber()->getf(accepts_batches_flag); }

std::size_t held_bytes(const object_handle& object) { return object ? object->memory_bytes() : 0; }

bool has_same_fields(const object_handle& a, const object_handle& b) {
  return a && b && a->is_partial() == b->is_partial() && text::equal_json(a->resident_fields(), b->resident_fields());
}

/// Whether the event follows the known version of its object. Events from another host lack the previous version.
bool follows(const watch_cache::cached_event& event, const object_handle& known) {
  if (event.type == watch_cache::event_type::added) return !known;
  return known && (!event.before || event.before->revision() == known->revision());
}

} // namespace

/// A cache that is alive, maybe on another host, would go on sending to the watch before.
std::uint64_t informer_state::next_watch() {
  if (cache && watch > 0) cache_client().cancel(watch);
  return ++watch;
}

void informer_state::cache_changed(const watch_cache::watch_cache_actor& provider) {
  next_watch();
  cache = provider;
  failures = 0;
  health.clear_all(health::informer_stale);
  fail_readers(make_error(errc::unavailable, "the watch cache of " + config.type.text()));
  if (cache) start_task(list_and_watch());
}

task<> informer_state::list_and_watch() {
  const auto number = next_watch();
  if (!resumable) {
    try {
      auto listing = list();
      listing.cancel_if([this, number] { return number != watch; });
      const auto fresh = co_await listing;
      if (number != watch) co_return;
      if (!fresh) co_return retry();
      replace(*fresh);
    } catch (const request_error& error) {
      co_return list_failed(error.cause());
    } catch (const task_cancelled&) {
      co_return;
    }
  }

  watch_cache::watch_query query;
  query.id = watch;
  query.after = revision;
  query.credit = tunable("informer.credit", config.credit, 2);
  query.accepts_partial = config.accepts_partial;
  taken = credit_portions(std::max(query.credit / 4, 1U));
  const auto opened = co_await cache_client().watch(share(std::move(query))).or_error();
  if (number != watch) co_return;
  if (!opened) {
    const auto code = code_of(opened.error());
    if (code == errc::compacted || code == errc::future_revision) resumable = false;
    report_failure(opened.error());
    co_return retry();
  }
  health.clear_all(health::informer_stale);
  if (!readers.empty()) request_bookmark(); // Their request may have ended with the previous watch.
}

void informer_state::retry() {
  const auto delay = policies::queueing::backoff_delay(config.retry_delay, config.retry_max, std::min(failures++, 8U));
  self->after("retry_watch", delay, [this, number = watch] {
    if (number == watch && cache) start_task(list_and_watch());
  });
}

void informer_state::schedule_bookmark() {
  self->after("bookmark", config.bookmark_interval, [this] {
    if (cache && resumable) request_bookmark();
    schedule_bookmark();
  });
}

void informer_state::report_failure(const caf::error& e) {
  constexpr std::chrono::seconds grace{60};
  health.raise(health::informer_stale, config.type.text(),
               "this node does not receive changes of the type: " + text_of(e), grace);
}

void informer_state::rebuild(const std::string& cause) {
  health.record(health::informer_inconsistent, config.type.text(), "the informer was rebuilt because " + cause);
  relist();
}

void informer_state::request_bookmark() { cache_client().grant(watch, 0); }

void informer_state::relist() {
  resumable = false;
  start_task(list_and_watch());
}

task<shared<watch_cache::list_result>> informer_state::list() {
  if (!config.paged) {
    const auto everything =
        share(watch_cache::list_query{.where = {}, .for_informer = true, .accepts_partial = config.accepts_partial});
    co_return co_await cache_client().list(everything);
  }
  const auto paged = caf::actor_cast<watch_cache::paged_cache_actor>(cache);
  watch_cache::list_result all;
  std::size_t listed_bytes = 0;
  guard.begin_load(object_bytes, self->clock().now());
  while (true) {
    const std::uint64_t position = all.items.size();
    const auto page = co_await self->request(paged, config.timeout, list_atom::value, position);
    if (position > 0 && page->revision != all.revision) co_return shared<watch_cache::list_result>();
    all.revision = page->revision;
    if (page->items.empty()) co_return share(std::move(all));
    for (const auto& item : page->items) {
      // Unchanged objects are shared, so that a relist does not hold the type twice.
      const object_handle known{item ? objects.find(item->key()) : nullptr};
      auto kept = has_same_fields(known, item) ? known : to_keep(item);
      if (kept && kept->is_partial() && has_same_fields(known, kept)) kept = known;
      listed_bytes += held_bytes(kept);
      if (config.budget) config.budget->count_growth(static_cast<std::int64_t>(held_bytes(kept)));
      all.items.push_back(std::move(kept));
    }
    if (guard.admits_load(listed_bytes)) continue;
    suspend();
    co_return shared<watch_cache::list_result>();
  }
}

object_handle informer_state::to_keep(const object_handle& received) const {
  namespace residency = policies::residency;
  const bool is_short = config.budget && config.budget->pressure() != memory_budget::pressure_level::none &&
                        (config.type.text() == "configmaps" || config.type.text() == "secrets");
  if ((!config.drops_bodies && !is_short) || !received) return received;
  if (!residency::is_large(received->text_bytes(), true) || residency::is_pinned(config.type, *received))
    return received;
  return api::partial_copy(*received);
}

void informer_state::count(const change& made) {
  if (!config.budget) return;
  const auto added = held_bytes(made.after), removed = held_bytes(made.before);
  object_bytes += added - removed;
  if (added > removed) config.budget->count_growth(static_cast<std::int64_t>(added - removed));
  if (made.after && made.after->is_partial() && !config.drops_bodies) refill_timer.start(refill_interval);
}

void informer_state::refill() {
  namespace capacity = policies::capacity;
  std::size_t missing = 0;
  for (const auto& object : objects)
    if (object->is_partial()) missing += object->text_bytes();
  if (missing == 0) return;
  const auto memory = config.budget->reading();
  const auto high = capacity::threshold(capacity::resource::memory, memory.limit, capacity::pressure::high);
  // A list that has begun starts the timer again when it ends.
  if (cache && memory.used + missing + (missing / 4) + (memory.limit / 12) < high) return relist();
  refill_timer.start(refill_interval);
}

void informer_state::suspend() {
  resumable = false;
  fail_readers(make_error(errc::unavailable, config.type.text()));
  self->after("retry_list", guard.suspend(self->clock().now()), [this, number = next_watch()] {
    if (number == watch && cache) relist();
  });
}

void informer_state::list_failed(const caf::error& e) {
  if (code_of(e) != errc::storage_failed)
    guard.share_suspension();
  else if (config.cache_budget)
    guard.resume(); // The cache has loaded the type.
  // A cache that was just created needs a moment to load.
  if (failures == 1) spdlog::warn("informer: list_failed type={} error=\"{}\"", config.type.text(), text_of(e));
  report_failure(e);
  // An unreadable object can block the list for long, and reads would pile up.
  if (code_of(e) == errc::storage_failed) fail_readers(e);
  retry();
}

void informer_state::replace(const watch_cache::list_result& fresh) {
  api::object_table next;
  for (auto& o : fresh.items) {
    if (!o) throw request_error(make_error(errc::storage_failed, "an object from another host can't be decoded"));
    next.put(o);
  }
  // Subscribers that have a table already get the difference, which costs them what changed and not the whole type.
  auto changes = synced ? difference(objects, next) : std::vector<change>();
  bool first = !synced;
  failures = 0;
  synced = true;
  resumable = config.resumes;
  revision = fresh.revision;
  objects = std::move(next);
  guard.resume();
  object_bytes = 0;
  for (const auto& object : fresh.items)
    count({{}, object});
  pods_by_node.reset();
  if (first) {
    send_all_objects();
  } else {
    publish(std::move(changes)); // Also if there are none: what came and went in between is known to be told.
  }
  answer_readers();
}

void informer_state::restore(const update& saved) {
  if (synced || !saved.all) return;
  objects = *saved.all;
  object_bytes = 0;
  for (const auto& object : objects)
    count({{}, object});
  pods_by_node.reset();
  revision = restored_revision;
  send_all_objects();
}

void informer_state::send_all_objects() {
  for (auto& s : subscribers)
    subscribe(s.subscriber(), {});
  for (auto& [node, actors] : by_node)
    for (auto& s : actors)
      subscribe(s.subscriber(), node);
}

void informer_state::events(const watch_cache::event_batch& batch) {
  if (!cache || !synced) return;
  if (const auto wanted = watch_cache::checksum_in(batch, watch); wanted && *wanted != policies::checksum_of(objects))
    return rebuild("its objects differed from those of the watch cache");
  if (batch.id != watch) return;
  if (batch.ended != watch_cache::event_batch::end::open) return relist();
  const auto previous = std::exchange(revision, std::max(revision, batch.revision));
  if (batch.events.empty()) return answer_readers();
  auto published = objects;
  std::vector<change> changes;
  changes.reserve(batch.events.size());
  for (auto& e : batch.events) {
    object_handle before{e->after ? objects.find(e->after->key()) : nullptr};
    if (!e->after || !follows(*e, before)) {
      objects = std::move(published);
      revision = previous;
      pods_by_node.reset();
      return rebuild(fmt::format("an event up to revision {} was missing or unreadable", e->revision));
    }
    if (e->type == watch_cache::event_type::removed) {
      objects.erase(e->after->key());
      changes.push_back({std::move(before), {}});
    } else {
      changes.push_back({std::move(before), to_keep(e->after)});
      objects.put(changes.back().after);
    }
    if (pods_by_node) index_by_node(*pods_by_node, changes.back());
  }
  for (const auto& each : changes)
    count(each);
  if (auto credit = taken.taken()) cache_client().grant(watch, credit);
  publish(std::move(changes));
  answer_readers();
  if (!guard.admits(object_bytes)) suspend();
}

caf::result<std::int64_t> informer_state::read(std::int64_t at_least) {
  if (!cache) return make_error(errc::unavailable, "the watch cache of " + config.type.text());
  auto promise = self->make_promise<std::int64_t>();
  auto wait_for = [=, this](std::int64_t wanted) {
    constexpr std::size_t readers_max = 65536;
    if (readers.size() >= readers_max) fail_readers(make_error(errc::overloaded, config.type.text()));
    readers.push_back({wanted, promise});
    if (synced && revision < wanted) request_bookmark();
    answer_readers();
  };
  if (at_least >= 0) {
    wait_for(at_least);
    return promise;
  }
  // A list of nothing tells what is committed.
  watch_cache::list_query nothing;
  nothing.where = {"-", "-"};
  auto asked = cache;
  cache_client().list(share(std::move(nothing)))
      .then(
          [=, this](const shared<watch_cache::list_result>& r) mutable {
            if (cache == asked) return wait_for(r->revision);
            promise.deliver(make_error(errc::unavailable, "the watch cache of " + config.type.text()));
          },
          [=](caf::error& e) mutable { promise.deliver(make_error(errc::unavailable, text_of(e))); });
  return promise;
}

void informer_state::answer_readers() {
  if (!synced) return;
  std::erase_if(readers, [this](reader& r) {
    if (r.at_least > revision) return false;
    send_batch();
    flush(true); // The response promises that all updates have been sent.
    r.answer.deliver(revision);
    return true;
  });
}

void informer_state::fail_readers(const caf::error& e) {
  for (auto& r : std::exchange(readers, {}))
    r.answer.deliver(e);
}

void informer_state::publish(std::vector<change> changes) {
  // Those who see everything come first: the API server knows of a pod's references before its node asks for them.
  auto all = share(update{config.type, false, revision, std::move(changes), objects});
  trace_changes(*all, "publish");
  const tracing::scope untraced({}, "publish");
  const auto bytes = retained_bytes(*all);
  const bool is_batched = add_to_batch(*all, bytes);
  for (auto& s : subscribers)
    if (!is_batched || !accepts_batches(s)) s.send(all, bytes, objects);
  std::map<std::string_view, update> per_node;
  if (!by_node.empty())
    for (auto& c : all->changes) {
      auto from = node_of(c.before), to = node_of(c.after);
      for (auto node : {from, from == to ? std::string_view{} : to}) {
        auto found = node.empty() ? by_node.end() : by_node.find(node);
        if (found == by_node.end()) continue;
        auto& u = per_node[found->first];
        u.changes.push_back(seen_by(found->first, c));
      }
    }
  for (auto& [node, u] : per_node) {
    u.type = config.type;
    u.revision = revision;
    const auto message = share(std::move(u));
    auto& [node_name, outboxes] = *by_node.find(node);
    for (auto& s : outboxes) {
      s.send(message, retained_bytes(*message), pods_on(node_name));
      if (s.withholds()) lagging_nodes.insert(node_name);
    }
  }
  if (!flush_scheduled && withholds()) start_task(flush_when_read());
}

// Many controllers follow pods, and waking one costs more than most changes do.
bool informer_state::add_to_batch(const update& next, std::size_t bytes) {
  constexpr caf::timespan interval = std::chrono::milliseconds(10);
  constexpr std::size_t bytes_max = 1 << 20;
  constexpr int updates_per_second = 20, updates_in_burst = 32;
  // Controllers handle the removals of an update first, so a removal must not join earlier changes.
  if (std::ranges::any_of(next.changes, [](const change& each) { return !each.after; })) send_batch();
  if (!pending_batch) {
    if (!config.sends_batches || std::ranges::none_of(subscribers, accepts_batches)) return false;
    if (!immediate_updates)
      immediate_updates.emplace(updates_per_second, tunable("informer.update_burst", updates_in_burst));
    if (immediate_updates->try_take(self->clock().now())) return false;
    pending_batch = next;
    batch_timer.start(interval);
  } else {
    pending_batch->changes.insert(pending_batch->changes.end(), next.changes.begin(), next.changes.end());
    pending_batch->revision = next.revision;
    pending_batch->all = next.all;
  }
  pending_batch_bytes += bytes;
  if (pending_batch_bytes >= bytes_max) send_batch();
  return true;
}

void informer_state::send_batch() {
  if (!pending_batch) return;
  const tracing::scope untraced({}, "send_batch");
  const auto collected = share(std::move(*pending_batch));
  pending_batch.reset();
  pending_batch_bytes = 0;
  // The delay has saved nothing. The writer may be a controller that waits for each of its changes.
  if (collected->changes.size() == 1) immediate_updates.reset();
  const auto bytes = retained_bytes(*collected);
  for (auto& s : subscribers)
    if (accepts_batches(s)) s.send(collected, bytes, collected->all.value());
  if (!flush_scheduled && withholds()) start_task(flush_when_read());
}

bool informer_state::withholds() const {
  return !lagging_nodes.empty() || std::ranges::any_of(subscribers, &outbox::withholds);
}

void informer_state::flush(bool even_if_busy) {
  const tracing::scope untraced({}, "flush");
  const auto flush_all = [even_if_busy](std::vector<outbox>& outboxes) {
    for (auto& each : outboxes)
      if (even_if_busy || !each.is_full()) each.flush();
    return std::ranges::none_of(outboxes, &outbox::withholds);
  };
  flush_all(subscribers);
  std::erase_if(lagging_nodes, [&](const std::string& node) {
    const auto found = by_node.find(node);
    return found == by_node.end() || flush_all(found->second);
  });
}

task<> informer_state::flush_when_read() {
  const caf::timespan interval = std::chrono::milliseconds(50);
  flush_scheduled = true;
  while (withholds()) {
    co_await wait_for(self->core(), interval);
    flush(false);
  }
  flush_scheduled = false;
}

void informer_state::subscribe(const caf::actor& subscriber, const std::string& node) {
  send_batch(); // The first update has these changes already.
  auto& outboxes = node.empty() ? subscribers : by_node[node];
  // A controller subscribes again when a deleted type comes back before its informer has stopped.
  if (const auto known = std::ranges::find(outboxes, subscriber, &outbox::subscriber); known != outboxes.end()) {
    known->flush();
  } else {
    self->monitor(subscriber);
    outboxes.emplace_back(subscriber);
    if (!node.empty()) nodes_of_subscribers.emplace(subscriber.address(), node);
  }
  if (!synced && revision != restored_revision) return;
  update first{config.type, true, revision, {}};
  if (node.empty()) first.all = objects;
  for (const auto seen = node.empty() ? objects : pods_on(node); auto& object : seen)
    first.changes.push_back({{}, object});
  actors::notify(subscriber, changed_atom::value, share(std::move(first)));
}

api::object_table informer_state::pods_on(const std::string& node) {
  if (!pods_by_node) {
    tables_by_node tables;
    for (auto& pod : objects)
      index_by_node(tables, {{}, pod});
    pods_by_node = std::move(tables);
  }
  const auto found = pods_by_node->find(node);
  return found == pods_by_node->end() ? api::object_table() : found->second;
}

void informer_state::down(const caf::actor_addr& who) {
  const auto is_it = [&](const outbox& each) { return each.subscriber().address() == who; };
  std::erase_if(subscribers, is_it);
  while (const auto subscription = nodes_of_subscribers.extract(who)) {
    const auto of_node = by_node.find(subscription.mapped());
    std::erase_if(of_node->second, is_it);
    if (of_node->second.empty()) by_node.erase(of_node);
  }
}

namespace {

api::json::object describe(const informer_state& s) {
  return {{"type", s.config.type.text()},
          {"cache", s.cache ? s.cache.id() : 0},
          {"synced", s.synced},
          {"revision", s.revision},
          {"objects", s.objects.size()},
          {"failures", s.failures},
          {"readsWaiting", s.readers.size()},
          {"subscribers", listed(s.subscribers, [](auto& who) { return who.subscriber().id(); })},
          {"subscribersByNode", listed(s.by_node, [](auto& each) {
             return api::json::object{{"node", each.first}, {"subscribers", each.second.size()}};
           })}};
}

} // namespace

dated_informer_actor::behavior_type informer(informer_state::self_pointer self, informer_config config,
                                             const directory::directory_actor& directory) {
  self->state.config = std::move(config);
  self->state.health = health::reporter(*self);
  auto type = self->state.config.type.text();
  self->set_down_handler([=](caf::down_msg& down) { self->state.down(down.source); });
  const auto& settings = self->state.config;
  self->state.guard.attach(settings.budget ? settings.budget : settings.cache_budget, type);
  if (settings.resumes) {
    self->state.schedule_bookmark();
    dependencies(self, directory).watch(roles::followed_history, [&s = self->state](const caf::actor& history) {
      if (history && std::exchange(s.resumable, false) && s.cache) s.relist();
    });
  }
  auto role = roles::watch_cache_of(type);
  if (!settings.cache_role.empty()) role = typed_role<watch_cache::watch_cache_actor>(settings.cache_role);
  dependencies(self, directory).watch(role, [self](const auto& provider) { self->state.cache_changed(provider); });
  directory::offer(directory, roles::informer_of(type), self);
  tell_state(self, [self] { return describe(self->state); });
  return {
      [=](watch_atom, const caf::actor& subscriber, const std::string& node) {
        self->state.subscribe(subscriber, node);
      },
      [=](event_atom, const shared<watch_cache::event_batch>& batch) { self->state.events(*batch); },
      [=](read_atom, std::int64_t at_least) { return self->state.read(at_least); },
      [=](load_atom, const shared<update>& saved) { self->state.restore(*saved); },
  };
}

} // namespace troupe::actors::informer
