#include "actors/apiserver/watch_cache/state.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/watch/checksum.hpp"
#include "policies/framework/cache_checksum.hpp"
#include <fmt/format.h>

// Compares the cache with the store, and lets the informers compare themselves with the cache.
namespace troupe::actors::watch_cache {

namespace {
constexpr auto check_failing = "CacheCheckFailing";
} // namespace

void watch_cache_state::schedule_check() {
  self->delayed_send(self, policies::cache_check_delay(config.check_interval, config.type.text()), run_atom::value);
}

task<> watch_cache_state::check_consistency() {
  try {
    co_await compare_with_store();
    health.clear_all(check_failing);
  } catch (const request_error& error) {
    // An election or a compaction can interrupt a check.
    constexpr std::chrono::minutes grace{20};
    health.raise({check_failing, config.type.text(),
                  "the watch cache cannot be compared with the store: " + text_of(error.cause()),
                  "Check the store with 'troupe store members'."},
                 grace);
  }
  schedule_check();
}

/// Responds when the cache has every acknowledged write, and knows which shard has its type.
response_of<object_handle> watch_cache_state::catch_up() {
  return self->request(watch_cache_actor(self), config.store_timeout, read_atom::value, std::string(), std::string(),
                       std::int64_t{-1});
}

task<> watch_cache_state::compare_with_store() {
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
  if (stored.value() == cached) co_return send_checksums();
  co_await catch_up(); // A shard drops the keys of a type that has moved away.
  if (attempt == feed && here == place && wanted == place)
    rebuild(fmt::format("its objects differed from those in the store at revision {}", range.at));
}

void watch_cache_state::send_checksums() {
  const auto checksum = data.served_checksum();
  for (const auto& each : subscriptions)
    if (!each.for_client && each.where.is_all() && each.sent == data.revision())
      actors::notify(each.subscriber, event_atom::value, share(checksum_batch(each.id, checksum)));
}

void watch_cache_state::rebuild(const std::string& cause) {
  health.record({"CacheInconsistent", config.type.text(), "the watch cache was rebuilt because " + cause,
                 "Clients have listed the type again. Report this as a bug, with the node's log."});
  lose_store();
}

} // namespace troupe::actors::watch_cache
