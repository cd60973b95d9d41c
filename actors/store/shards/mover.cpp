#include "actors/store/shards/mover.hpp"
#include "actors/framework/base/error.hpp"
#include "actors/framework/base/inspect.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/framework/health/reporter.hpp"
#include "actors/store/interface/move_margin.hpp"
#include "policies/framework/health/problems/shard_move_failing.hpp"
#include "policies/framework/health/problems/shard_move_stalled.hpp"
#include <caf/send.hpp>
#include <spdlog/spdlog.h>

namespace troupe::actors::shards {

namespace {

namespace cluster = policies::cluster;
namespace mvcc = store::mvcc;
using kind = cluster::shard_step::kind;

/// Reads pages, because a request for the count would block the member while it passes over all values.
task<std::int64_t> count_keys(const store::client& shard, const std::string& prefix) {
  mvcc::range_request range;
  range.keys = mvcc::key_range::prefix(prefix);
  range.limit = 4096;
  range.skip_count = true;
  range.bounded_scan = true;
  range.bytes_max = 1 << 20;
  for (std::int64_t total = 0;;) {
    const auto page = co_await shard.range(range);
    total += std::ssize(page->kvs);
    if (!next_page(range, *page)) co_return total;
  }
}

} // namespace

void mover_state::map_told(const shared<shard_map>& m) {
  members.follow(*m);
  if (map && m->moves != map->moves) health::reporter(*self).clear_all(health::shard_move_stalled);
  if (busy) {
    told = m;
    return;
  }
  map = m;
  if (!cluster::unfinished(*map)) return;
  busy = true;
  look();
}

void mover_state::again() {
  if (told) map = std::exchange(told, {});
  busy = map && cluster::unfinished(*map);
  if (!busy) return health::reporter(*self).clear_all(health::shard_move_stalled);
  health::reporter(*self).raise(health::shard_move_stalled, {},
                                "a new shard or a move between shards has made no progress for five minutes");
  self->after("advance", config.interval, [this] { look(); });
}

void mover_state::look() { start_task(advance()); }

task<> mover_state::advance() {
  try {
    co_await load_map();
    members.follow(*map);
    std::set<std::uint32_t> available;
    std::vector<task<>> probes;
    for (const auto& shard : map->shards)
      if (members.find(shard.id)) probes.push_back(probe_shard(shard.id, available));
    co_await when_all(std::move(probes));
    co_await run_step(std::move(available));
  } catch (const map_conflict&) {
    look();
  } catch (const postponed&) {
    again();
  } catch (const request_error& error) {
    if (!last_operation.empty()) spdlog::warn("mover: step_failed doing={} error=\"{}\"", last_operation, error.what());
    again();
  }
}

task<> mover_state::load_map() {
  const auto status = co_await member(0, "").status();
  if (!status.leading) throw postponed();
  const auto found = co_await member(0, "read_map").range(map_range());
  if (found->kvs.empty()) throw postponed();
  auto fresh = cluster::decode_shard_map(*found->kvs.front()->value);
  if (!fresh) throw postponed();
  map_revision = found->kvs.front()->mod_revision;
  map = share(std::move(*fresh));
}

task<> mover_state::probe_shard(std::uint32_t shard, std::set<std::uint32_t>& available) {
  const auto revision = co_await member(shard, "probe").committed_revision().or_error();
  if (revision) available.insert(shard);
}

bool mover_state::settled() {
  if (map->moves.empty() || map->moves.front().phase != cluster::move_phase::placed) return false;
  auto now = self->clock().now();
  if (std::exchange(placed_change, map->changes) != map->changes) placed_at = now;
  return now >= placed_at + config.grace;
}

task<> mover_state::run_step(std::set<std::uint32_t> available) {
  const auto step = cluster::next_step(*map, {std::move(available), settled()});
  if (step.what == kind::none) throw postponed();
  spdlog::info("mover: step={} shard={} to={} type={}", static_cast<int>(step.what), step.shard, step.to, step.type);
  const auto prefix = "/registry/" + step.type + "/";
  if (step.what == kind::note_running) {
    const auto running = share(cluster::with_running(*map, step.shard));
    co_await write_map(running);
  } else if (step.what == kind::close_source) {
    co_await check_map();
    const auto closed = co_await fence(step.shard, prefix, true);
    const auto fenced = share(cluster::with_fence(*map, step.type, closed->header_revision));
    co_await write_map(fenced);
  } else if (step.what == kind::copy) {
    co_await copy(step, prefix);
  } else if (step.what == kind::forget_source) {
    co_await check_map();
    // Both fences are already set this way, unless a late command from the previous mover has changed one.
    co_await fence(step.to, prefix, false);
    co_await fence(step.shard, prefix, true);
    co_await forget(step.shard, prefix);
    const auto moved = share(cluster::with_moved(*map, step.type));
    co_await write_map(moved);
  }
  look();
}

task<> mover_state::check_map() {
  const auto found = co_await member(0, "read_map").range(map_range());
  if (!found->kvs.empty() && found->kvs.front()->mod_revision == map_revision) co_return;
  spdlog::info("mover: step_given_up why=\"the shard map has changed\"");
  throw postponed();
}

task<> mover_state::write_map(const shared<shard_map>& next) {
  const auto shard_0 = member(0, "write_map");
  const auto done = co_await shard_0.txn(map_update(*next, map_revision));
  if (!done->succeeded) throw map_conflict();
  if (next->moves != map->moves) health::reporter(*self).clear_all(health::shard_move_stalled);
  map = next;
  map_revision = done->header_revision;
}

store::client mover_state::member(std::uint32_t shard, std::string_view operation) {
  last_operation = operation;
  if (auto found = members.find(shard)) return {self->core(), std::move(found), config.timeout};
  throw postponed();
}

response_of<shared<store::command_response>> mover_state::place(std::uint32_t shard,
                                                                const mvcc::placement_request& request) {
  return member(shard, "place").execute(request);
}

response_of<shared<store::command_response>> mover_state::fence(std::uint32_t shard, const std::string& prefix,
                                                                bool closed) {
  return place(shard, mvcc::fence_request{prefix, closed});
}

namespace {

api::json::object describe(const mover_state& s) {
  return {{"busy", s.busy},
          {"mapChange", s.map ? s.map->changes : -1},
          {"moves", s.map ? listed(s.map->moves, [](auto& m) {
             return api::json::object{{"type", m.type}, {"from", m.from}, {"to", m.to}};
           }) : api::json::object()}};
}

} // namespace

mover_actor::behavior_type mover(mover_state::self_pointer self, directory::directory_actor directory,
                                 mover_config config) {
  self->state.config = config;
  self->state.members.bind(dependencies(self, directory));
  dependencies(self, directory).subscribe(roles::shard_manager);
  tell_state(self, [self] { return describe(self->state); });
  return {
    [=](changed_atom, const shared<shard_map>& m) { self->state.map_told(m); },
  };
}

// Copies a type to another shard. The source is fenced, so it does not change during the copy.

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
  // They must also pass the floor that `forget` has just raised, or the type's next fence would end its watches.
  const auto forgotten_at = co_await member(step.to, "read_target").committed_revision();
  const auto first_revision = std::max(std::max(newest, fenced_at) + store::move_margin, forgotten_at + 1);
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
  const auto target = member(step.to, "count");
  const auto found = co_await count_keys(target, prefix);
  if (found != copied) {
    spdlog::error("mover: copy_differs type={} read={} there={}", step.type, copied, found);
    health::reporter(*self).record(health::shard_move_failing, step.type,
                                   "the copy has a different number of keys than the source");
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
  range.bounded_scan = true;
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
    if (!next_page(range, *page)) co_return copied;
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
