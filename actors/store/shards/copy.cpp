#include "actors/framework/health/reporter.hpp"
#include "actors/store/shards/mover.hpp"
#include <spdlog/spdlog.h>

// Copies a type to another shard. The source is fenced, so it does not change during the copy.
namespace troupe::actors::shards {

namespace {

namespace cluster = policies::cluster;
namespace mvcc = store::mvcc;

} // namespace

task<> mover_state::copy(const cluster::shard_step& step, const std::string& prefix) {
  const auto fenced_at = map->move_of(step.type)->fence;
  const auto attempt = share(cluster::with_attempt(*map, step.type));
  co_await write_map(attempt);

  // Remove the keys of any earlier attempt.
  co_await fence(step.to, prefix, true);
  co_await forget(step.to, prefix);

  // The target's revisions must continue above the source's.
  const auto source = member(step.shard, "read_source");
  const auto newest = co_await source.committed_revision();
  const auto first_revision = std::max(newest, fenced_at) + config.margin;
  const auto reserved = share(cluster::with_reserved(*map, step.to, first_revision));
  if (*reserved != *map) {
    // A volatile shard must stay within its reserved revisions. Its members need a moment to learn the new limit.
    co_await write_map(reserved);
    throw postponed();
  }
  const mvcc::placement_request advance = mvcc::advance_request{first_revision};
  co_await place(step.to, advance);

  const auto copied = co_await copy_keys(step, prefix);
  const mvcc::placement_request floor = mvcc::floor_request{prefix, fenced_at + 1};
  co_await place(step.to, floor);
  co_await check_map();
  const auto opened = co_await fence(step.to, prefix, false);

  // Clients write to the target only after the map has changed, so this counts only copied keys.
  mvcc::range_request count;
  count.keys = mvcc::key_range::prefix(prefix);
  count.count_only = true;
  const auto found = co_await member(step.to, "count").range(count);
  if (found->count != copied) {
    spdlog::error("mover: copy_differs type={} read={} there={}", step.type, copied, found->count);
    health::reporter(*self).record({"ShardMoveFailing", step.type,
                                    "the copy has a different number of keys than the source",
                                    "The copy is repeated. If this continues, run 'troupe store check'."});
    throw postponed();
  }
  spdlog::info("mover: type_copied type={} keys={} from={} to={} fence={} since={}", step.type, copied, step.shard,
               step.to, fenced_at, opened->header_revision);
  const auto placed = share(cluster::with_placed(*map, step.type, opened->header_revision));
  co_await write_map(placed);
}

/// Returns the number of keys.
task<std::int64_t> mover_state::copy_keys(const cluster::shard_step& step, const std::string& prefix) {
  const auto source = member(step.shard, "read_leases");
  const store::command_request list_leases = store::lease_list{};
  const auto listed_leases = co_await source.execute(list_leases);
  const std::map<mvcc::lease_id, std::int64_t> ttls(listed_leases->leases.begin(), listed_leases->leases.end());

  mvcc::range_request range;
  range.keys = mvcc::key_range::prefix(prefix);
  range.limit = config.page_keys;
  range.skip_count = true;
  range.bytes_max = config.import_bytes;
  for (std::int64_t copied = 0;;) {
    const auto page = co_await member(step.shard, "read_page").range(range);
    for (std::size_t next = 0; next < page->kvs.size();) {
      mvcc::import_request batch{prefix, {}};
      for (std::size_t bytes = 0; next < page->kvs.size() && bytes < config.import_bytes; ++next) {
        const auto& kv = page->kvs[next];
        const auto ttl = ttls.find(kv->lease);
        batch.entries.push_back({kv, ttl == ttls.end() ? 0 : ttl->second});
        bytes += kv->key.size() + kv->value->size();
      }
      const mvcc::placement_request request = std::move(batch);
      co_await check_map();
      co_await place(step.to, request);
    }
    copied += std::ssize(page->kvs);
    if (!page->more || page->kvs.empty()) co_return copied;
    range.keys.key = page->kvs.back()->key + '\0';
  }
}

task<> mover_state::forget(std::uint32_t shard, const std::string& prefix) {
  constexpr std::uint32_t keys_per_step = 64; // A member serves no request while it reads their versions.
  const mvcc::placement_request request = mvcc::forget_request{prefix, keys_per_step};
  for (;;) {
    co_await check_map();
    const auto response = co_await place(shard, request);
    if (response->header_revision == 0) co_return; // For this command, the field is the number of keys left.
  }
}

} // namespace troupe::actors::shards
