#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/send.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/framework/tunable.hpp"
#include <algorithm>
#include <caf/actor_cast.hpp>
#include <spdlog/spdlog.h>

/// The side of the store: load, follow, and start anew where the stream broke.
namespace troupe::actors::watch_cache {

namespace {
constexpr auto store_unreachable = "CacheStale", object_unreadable = "ObjectUnreadable";
} // namespace

void watch_cache_state::store_changed() {
  store = members.find(here.shard);
  if (store) return load();
  loaded = false;
  expire_all();
}

void watch_cache_state::lose_store() {
  loaded = false;
  if (store) self->send(store, cancel_atom::value, store_watch);
  ++store_watch;
  if (store) load();
  expire_all();
}

void watch_cache_state::load() {
  loaded = false;
  if (config.sharded) here = wanted, store = members.find(here.shard);
  if (store) start_task(load_pages(++feed));
}

/// Reads in pages, because all objects of a type may not fit into one frame of a link.
task<std::int64_t> watch_cache_state::read_pages(const store::mvcc::range_request& options,
                                                 const page_handler& handle) {
  const auto member = store;
  const auto attempt = feed;
  auto range = options;
  range.keys = store::mvcc::key_range::prefix(api::storage_prefix(config.type));
  range.skip_count = true;
  range.limit = tunable("watch_cache.page_keys", 1000);
  while (attempt == feed) {
    const auto query = share(store::mvcc::range_request(range));
    const auto page = co_await self->request(member, config.store_timeout, list_atom::value, query);
    if (range.at == 0) range.at = page->header_revision;
    handle(*page);
    if (!page->more || page->kvs.empty()) break;
    range.keys.key = page->kvs.back()->key + '\0';
  }
  co_return range.at;
}

task<> watch_cache_state::load_pages(std::uint64_t attempt) {
  const auto all = std::make_shared<store::mvcc::range_response>();
  const store::mvcc::range_request newest{};
  const page_handler append = [&all](const store::mvcc::range_response& page) {
    all->kvs.insert(all->kvs.end(), page.kvs.begin(), page.kvs.end());
  };
  try {
    const auto revision = co_await read_pages(newest, append);
    all->header_revision = revision;
  } catch (const request_error& error) {
    co_return load_failed(attempt, error.cause());
  }
  if (attempt != feed) co_return;
  if (!config.sharded) co_return loaded_at(*all);
  // An old map may have named a shard that has forgotten the type since.
  confirm_place(
      [this, attempt, all](bool same, std::int64_t) {
        if (attempt == feed && same) loaded_at(*all);
      },
      [this, attempt](const caf::error& e) { load_failed(attempt, e); });
}

void watch_cache_state::load_failed(std::uint64_t attempt, const caf::error& e) {
  spdlog::warn("watch_cache: load_failed type={} error=\"{}\"", config.type.text(), text_of(e));
  if (attempt != feed) return;
  report_store_error(e);
  self->delayed_send(self, config.retry_delay, retry_atom::value, attempt);
}

void watch_cache_state::report_store_error(const caf::error& e) const {
  constexpr std::chrono::seconds grace{60};
  health.raise({store_unreachable, config.type.text(), "the watch cache cannot follow the store: " + text_of(e),
                "Check the store with 'troupe store members'."},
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
    health.raise({object_unreadable, subject, object.cause,
                  "If an encryption key is missing, restore the current pki directory and restart the node. Otherwise, "
                  "restore a backup, or delete the object as described in docs/guide/troubleshooting.md."});
  }
  for (const auto& subject : resolved) health.clear(object_unreadable, subject);
}

void watch_cache_state::loaded_at(const store::mvcc::range_response& found) {
  invariant(subscriptions.empty(), "no watch continues across a reload of its cache");
  data.load(found.kvs, capped(found.header_revision));
  report_contents();
  ages.clear();
  begin_watch();
}

void watch_cache_state::begin_watch() {
  store::watch_request watch;
  watch.id = ++store_watch;
  watch.keys = store::mvcc::key_range::prefix(api::storage_prefix(config.type));
  watch.from = data.revision() + 1;
  watch.credit = tunable("watch_cache.credit", watch.credit, 2);
  taken = credit_portions(watch.credit / 2);
  auto asked = ++feed;
  self->request(store, config.store_timeout, watch_atom::value, share(std::move(watch)),
                caf::actor_cast<store::subscriber_actor>(self))
    .then(
      [=, this](std::int64_t) {
        if (asked != feed) return;
        loaded = true;
        health.clear_all(store_unreachable);
        serve_ready();
        if (store && !waiting.empty()) self->send(store, credit_atom::value, store_watch, std::uint32_t{0});
        follow_type();
        if (std::exchange(offered, true)) return;
        self->send(directory, offer_atom::value, "watch_cache/" + config.type.text(),
                   caf::actor_cast<caf::strong_actor_ptr>(self));
      },
      [=, this](caf::error& e) {
        spdlog::warn("watch_cache: watch_failed type={} error=\"{}\"", config.type.text(), text_of(e));
        if (asked == feed) watch_refused(e);
      });
}

/// A cache that switches to another shard or member keeps its data while that one is unreachable.
void watch_cache_state::watch_refused(const caf::error& e) {
  report_store_error(e);
  if (code_of(e) == errc::compacted) return lose_store();
  if (store) self->send(store, cancel_atom::value, store_watch); // It may have opened after a timeout.
  self->delayed_send(self, config.retry_delay, retry_atom::value, feed);
}

void watch_cache_state::retry(std::uint64_t of) {
  if (of != feed || !store) return;
  if (loaded) begin_watch();
  else load();
}

void watch_cache_state::events(const store::event_batch& batch) {
  if (batch.watch != store_watch || !store) return;
  data.apply(batch.events, capped(batch.revision));
  if (data.has_gap()) return rebuild(fmt::format("events before revision {} were missing", batch.revision));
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
  send_to_all();
  follow_type();
}

void watch_cache_state::expire_all() {
  for (auto& s : subscriptions) end_watch(s, event_batch::end::expired);
  subscriptions.clear();
}

} // namespace troupe::actors::watch_cache
