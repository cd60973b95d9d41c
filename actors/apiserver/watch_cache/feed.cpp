#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "actors/framework/informer/cause.hpp"
#include "actors/store/interface/causes.hpp"
#include "policies/api/schema/registry.hpp"
#include "policies/framework/cache_checksum.hpp"
#include "policies/framework/health/problems/cache_check_failing.hpp"
#include "policies/framework/health/problems/cache_inconsistent.hpp"
#include "policies/framework/health/problems/cache_stale.hpp"
#include "policies/framework/health/problems/object_unreadable.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/residency.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

/// The side of the store: loads and follows it, and reloads if the stream breaks or the cache differs from it.
namespace troupe::actors::watch_cache {

namespace {
constexpr std::size_t page_keys_max = 1000, page_bytes_max = 1 << 20;

/// Continues the traces of the applied events, under the keys by which informers find them.
void trace_applied_events(const history& cached, const store::event_batch& batch) {
  if (!tracing::has_causes() || cached.type().resource == "events") return;
  for (const auto& stored : batch.events) {
    const tracing::scope span(tracing::find_cause(store::event_key(stored)), "watch cache");
    auto previous = stored.kv->mod_revision - 1;
    if (!tracing::is_active() || previous < cached.oldest()) continue;
    const auto key = api::parse_storage_key(cached.type(), stored.kv->key);
    tracing::set_detail(cached.type().text() + "/" + key.text());
    for (const auto& event : cached.after(previous, {key.ns, key.name}, 1))
      tracing::note_cause(informer::change_key(*event->after, event->type == event_type::removed));
  }
}
} // namespace

void watch_cache_state::store_changed() {
  store = members.find(here.shard);
  if (store) return load();
  loaded = false;
  watches.expire_all();
}

void watch_cache_state::lose_store() {
  loaded = false;
  if (store) self->send(store, cancel_atom::value, store_watch);
  ++store_watch;
  if (store) load();
  watches.expire_all();
}

/// The objects stay, because informers share them, and the next load then needs memory only for the changes.
void watch_cache_state::suspend() {
  loaded = false;
  if (store) self->send(store, cancel_atom::value, store_watch);
  ++store_watch;
  watches.expire_all();
  data.forget(data.revision());
  report_memory();
  self->after("retry_load", guard.suspend(self->clock().now()), [this, attempt = ++feed] { retry(attempt); });
  if (!std::exchange(offered, true)) directory::offer(directory, roles::watch_cache_of(config.type.text()), self);
}

void watch_cache_state::load() {
  loaded = false;
  if (config.sharded) here = wanted, store = members.find(here.shard);
  if (store) start_task(load_pages(++feed));
}

task<std::int64_t> watch_cache_state::read_pages(const store::mvcc::range_request& options,
                                                 const page_handler& handle) {
  const store::client reader(self->core(), store, config.page_timeout);
  const auto attempt = feed;
  auto range = options;
  range.keys = store::mvcc::key_range::prefix(api::storage_prefix(config.type));
  range.skip_count = true;
  range.bounded_scan = true;
  // An older member ignores `bounded_scan`, and reads the values even if it returns only keys.
  const auto value_bytes = range.keys_only ? data.largest_value() : 0;
  range.limit = static_cast<std::int64_t>(std::clamp<std::size_t>(16 * page_bytes_max / (value_bytes + 1), 1,
                                                                  tunable("watch_cache.page_keys", page_keys_max)));
  range.bytes_max = tunable("watch_cache.page_bytes", page_bytes_max);
  while (attempt == feed) {
    const auto page = co_await reader.range(range);
    if (attempt != feed) break;
    if (range.at == 0) range.at = page->header_revision;
    handle(*page);
    if (!next_page(range, *page)) break;
  }
  co_return range.at;
}

bool watch_cache_state::allows_partial() const {
  const auto types = config.env ? config.env->types() : policies::schema::registry::shared_builtin();
  return policies::residency::allows_partial(config.type, *types);
}

task<> watch_cache_state::load_pages(std::uint64_t attempt) {
  data.stop_counting();
  guard.begin_load(data.object_bytes(), self->clock().now());
  history fresh(config.type, tunable("watch_cache.history_events", config.history_capacity), config.cipher,
                config.env ? config.env->memory() : nullptr, allows_partial());
  const store::mvcc::range_request newest{};
  const page_handler add = [this, &fresh](const store::mvcc::range_response& page) {
    fresh.load_page(page.kvs, data);
    if (!guard.admits_load(fresh.object_bytes())) suspend();
  };
  std::int64_t revision = 0;
  try {
    revision = co_await read_pages(newest, add);
    if (attempt == feed && config.sharded) {
      // An old map may have named a shard that has forgotten the type since.
      const auto place = co_await confirm_place();
      if (!place.unchanged) co_return;
    }
  } catch (const request_error& error) {
    co_return load_failed(attempt, error.cause());
  }
  if (attempt == feed) loaded_at(std::move(fresh), revision);
}

void watch_cache_state::load_failed(std::uint64_t attempt, const caf::error& e) {
  spdlog::warn("watch_cache: load_failed type={} error=\"{}\"", config.type.text(), text_of(e));
  if (attempt != feed) return;
  report_store_error(e);
  self->after("retry_load", config.retry_delay, [this, attempt] { retry(attempt); });
}

void watch_cache_state::report_store_error(const caf::error& e) const {
  constexpr std::chrono::seconds grace{60};
  health.raise(health::cache_stale, config.type.text(), "the watch cache cannot follow the store: " + text_of(e),
               grace);
}

/// Updates the object count, and raises a problem for each of the first unreadable objects.
void watch_cache_state::report_contents() {
  constexpr std::size_t reported_max = 10;
  const auto& unreadable = data.unreadable();
  objects->store(static_cast<std::int64_t>(data.size() + unreadable.size()), std::memory_order_relaxed);
  auto resolved = std::exchange(reported_unreadable, {});
  for (const auto& [key, object] : unreadable) {
    if (reported_unreadable.size() == reported_max) break;
    const auto& subject = reported_unreadable.emplace_back(config.type.text() + "/" + key.text());
    if (std::erase(resolved, subject) > 0) continue;
    health.raise(health::object_unreadable, subject, object.cause);
  }
  for (const auto& subject : resolved)
    health.clear(health::object_unreadable, subject);
}

void watch_cache_state::report_memory() {
  object_memory.set(data.object_bytes(), data.size());
  event_memory.set(data.event_bytes(), data.events());
  body_memory.set(data.recent().bytes(), data.recent().size());
}

void watch_cache_state::loaded_at(history fresh, std::int64_t revision) {
  invariant(watches.empty(), "no watch continues across a reload of its cache");
  fresh.finish_load(capped(revision));
  data = std::move(fresh);
  guard.resume();
  report_contents();
  report_memory();
  ages.clear();
  start_task(begin_watch());
}

task<> watch_cache_state::begin_watch() {
  store::watch_request watch;
  watch.id = ++store_watch;
  watch.keys = store::mvcc::key_range::prefix(api::storage_prefix(config.type));
  watch.from = data.revision() + 1;
  // A batch from another host has up to 1 MiB, which it does not share with the store.
  if (config.env && store && store.node() != self->node())
    watch.credit = static_cast<std::uint32_t>(config.env->memory()->share(128, 4 << 20, 16 << 20) >> 20);
  watch.credit = tunable("watch_cache.credit", watch.credit, 2);
  taken = credit_portions(watch.credit / 2);
  const auto attempt = ++feed;
  const auto opened = co_await member_client().watch(std::move(watch)).or_error();
  if (!opened)
    spdlog::warn("watch_cache: watch_failed type={} error=\"{}\"", config.type.text(), text_of(opened.error()));
  if (attempt != feed) co_return;
  if (!opened) co_return watch_refused(opened.error());
  loaded = true;
  health.clear_all(health::cache_stale);
  serve_ready();
  if (!waiting.empty()) member_client().grant(store_watch, 0);
  follow_type();
  if (!std::exchange(offered, true)) directory::offer(directory, roles::watch_cache_of(config.type.text()), self);
}

/// A cache that switches to another shard or member keeps its data while that one is unreachable.
void watch_cache_state::watch_refused(const caf::error& e) {
  report_store_error(e);
  if (code_of(e) == errc::compacted) return lose_store();
  if (store) self->send(store, cancel_atom::value, store_watch); // It may have opened after a timeout.
  self->after("retry_watch", config.retry_delay, [this, attempt = feed] { retry(attempt); });
}

void watch_cache_state::retry(std::uint64_t of) {
  if (of != feed || !store) return;
  if (loaded)
    start_task(begin_watch());
  else load();
}

void watch_cache_state::events(const store::event_batch& batch) {
  if (batch.watch != store_watch || !store) return;
  data.apply(batch.events, capped(batch.revision));
  if (data.has_gap()) return rebuild(fmt::format("events before revision {} were missing", batch.revision));
  if (!guard.admits(data.object_bytes())) return suspend();
  trace_applied_events(data, batch);
  if (!batch.events.empty()) report_contents();
  if (config.env && !batch.events.empty()) {
    auto now = config.env->now();
    for (auto& e : batch.events)
      config.env->steps().note(e.kv->key, now, policies::inspection::stage::told, e.kv->mod_revision, "watch cache",
                               {});
  }
  // A member that has stopped is replaced by the directory, and the watch resumes there.
  if (batch.ended == store::event_batch::end::closed) return;
  if (batch.ended != store::event_batch::end::open) return lose_store();
  if (auto credit = taken.taken()) self->send(store, credit_atom::value, batch.watch, credit);
  serve_ready();
  watches.send_to_all();
  data.shrink_events(watches.sent_to_all());
  report_memory();
  follow_type();
}

void watch_cache_state::schedule_check() {
  self->after("check_consistency", policies::cache_check_delay(config.check_interval, config.type.text()),
              [this] { start_task(check_consistency()); });
}

task<> watch_cache_state::check_consistency() {
  try {
    co_await compare_with_store();
    health.clear_all(health::cache_check_failing);
  } catch (const request_error& error) {
    // An election or a compaction can interrupt a check.
    constexpr std::chrono::minutes grace{20};
    health.raise(health::cache_check_failing, config.type.text(),
                 "the watch cache cannot be compared with the store: " + text_of(error.cause()), grace);
  }
  schedule_check();
}

/// Responds when the cache has every acknowledged write, and knows which shard has its type.
response_of<object_handle> watch_cache_state::catch_up() {
  return client(self->core(), self, config.store_timeout).get("", "", -1);
}

task<> watch_cache_state::compare_with_store() {
  if (guard.is_suspended()) co_return;
  co_await catch_up(); // The last revision of a quiet type may be compacted.
  if (!loaded || !store || here.fence) co_return;
  const auto attempt = feed;
  const auto place = here;
  const auto cached = data.stored_checksum();
  policies::cache_checksum stored;
  store::mvcc::range_request range;
  range.at = data.revision();
  range.keys_only = true;
  const page_handler add = [this, &stored](const store::mvcc::range_response& page) {
    for (const auto& kv : page.kvs) {
      const auto key = api::parse_storage_key(config.type, kv->key);
      stored.add(key.ns, key.name, kv->mod_revision);
    }
  };
  co_await read_pages(range, add);
  if (attempt != feed) co_return;
  if (stored.value() == cached) co_return watches.send_checksums();
  co_await catch_up(); // A shard drops the keys of a type that has moved away.
  if (attempt == feed && here == place && wanted == place)
    rebuild(fmt::format("its objects differed from those in the store at revision {}", range.at));
}

void watch_cache_state::rebuild(const std::string& cause) {
  health.record(health::cache_inconsistent, config.type.text(), "the watch cache was rebuilt because " + cause);
  lose_store();
}

} // namespace troupe::actors::watch_cache
