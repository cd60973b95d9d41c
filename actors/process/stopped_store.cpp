#include "actors/process/stopped_store.hpp"
#include "actors/store/member/shard_files.hpp"
#include "policies/framework/command_error.hpp"
#include "storage/raft/encoding.hpp"
#include <filesystem>
#include <fmt/format.h>
#include <functional>

namespace troupe::actors::cluster {

namespace {

namespace mvcc = storage::mvcc;
namespace raft = storage::raft;

constexpr std::size_t read_bytes = 4 << 20;

/// Calls `visit` for the entries from `low` up to, but not including, `end`.
void read_log(const storage::log::raft_log& log, raft::log_index low, raft::log_index end,
              const std::function<void(const raft::entry&)>& visit) {
  while (low < end) {
    auto entries = log.read(low, end, read_bytes);
    if (!entries) throw command_error(fmt::format("entry {} of the log can't be read", low.value));
    for (auto& entry : *entries)
      visit(entry);
    low = entries->back().index + 1;
  }
}

/// Returns the last committed entry. A sole voter commits by writing. Any other member knows only its hard state.
raft::log_index committed(const storage::log::raft_log& log, raft::server_id own) {
  const auto members = unwrap(storage::log::newest_members(log));
  bool alone = members.voters == std::vector{own} && !members.joint();
  return alone ? log.last_index() : std::max(log.hard().commit, log.snapshot().index);
}

error_or<> apply_rest(store::shard_files& files, std::uint64_t own) try {
  const auto last = committed(*files.log, {files.identity.member != 0 ? files.identity.member : own});
  auto& state = *files.state;
  read_log(*files.log, raft::log_index{state.applied_index()} + 1, last + 1, [&](const raft::entry& e) {
    if (e.kind != raft::entry_kind::command) {
      state.skip(e.index.value, e.term.value);
      return;
    }
    auto command = mvcc::decode_command(e.view());
    if (!command) throw command_error(fmt::format("entry {} does not decode", e.index.value));
    auto out = state.apply(e.index.value, e.term.value, *command);
    if (!out.answer && out.answer.error().code == mvcc::errc::storage) throw command_error(out.answer.error().detail);
    unwrap(state.commit_when_due());
  });
  unwrap(state.commit());
  return {};
} catch (const command_error& error) {
  return tl::make_unexpected(error.what());
}

/// The view keeps the files open.
error_or<storage::backup::source> view_of(const std::shared_ptr<store::shard_files>& files, std::uint32_t id) {
  auto all = files->state->snapshot();
  if (!all) return failure(all.error().text());
  auto* looked_at = all->get();
  auto let_go = [all = std::move(*all), files](const storage::engine::view*) mutable { all.reset(); };
  return storage::backup::source{{id, files->state->current()}, {looked_at, std::move(let_go)}};
}

/// One of several members may have stopped before a type had arrived there.
error_or<> check_complete(const policies::cluster::shard_map& map, const stopped_store& all) {
  for (auto& [type, at] : map.types)
    for (auto& s : all.shards)
      if (s.which.id == at.shard && s.which.revision < at.since)
        return failure(fmt::format("this node's replica of shard {} had not received {} when it stopped: save from "
                                   "another node, or from the running cluster",
                                   at.shard, type));
  return {};
}

} // namespace

error_or<policies::cluster::shard_map> map_in(mvcc::state& state) {
  auto found = state.range({.keys = {std::string(policies::cluster::shard_map_key), {}}});
  if (!found) return failure(found.error().detail);
  if (found->kvs.empty()) return policies::cluster::shard_map{};
  return policies::cluster::decode_shard_map(*found->kvs.front()->value);
}

error_or<std::shared_ptr<store::shard_files>> open_shard_of(const std::string& path, std::uint64_t own) {
  store::store_config config;
  config.path = path;
  if (!std::filesystem::exists(path + "/FORMAT")) return failure(fmt::format("there is no store in {}", path));
  auto files = store::open_shard(config);
  if (!files) {
    bool running = files.error().code == storage::engine::errc::locked;
    return failure(fmt::format("open {}: {}{}", path, files.error().text(),
                               running ? "; save from the running store with --endpoint" : ""));
  }
  if ((*files)->log->last_index().value < (*files)->identity.admitted)
    return failure(fmt::format("the repair of {} has not finished, so its data is incomplete: use another node", path));
  if (auto ok = apply_rest(**files, own); !ok) return failure(fmt::format("read {}", path), ok.error());
  return std::move(*files);
}

error_or<stopped_store> open_stopped(const std::string& path, std::uint64_t own) {
  auto first = open_shard_of(path, own);
  if (!first) return tl::unexpected(first.error());
  auto map = map_in(*(*first)->state);
  if (!map) return failure(fmt::format("read {}", path), map.error());
  for (auto& m : map->moves)
    return failure(fmt::format("{} is being moved from shard {} to {}: start the cluster and let the move finish",
                               m.type, m.from, m.to));
  stopped_store out;
  for (auto& s : map->shards) {
    if (s.in_memory) {
      out.volatile_shards.push_back(s.id);
      continue;
    }
    // A replica on a former host is outdated.
    if (!s.hosts.empty() && !s.hosts.contains(own))
      return failure(fmt::format("shard {} is placed on other hosts: save on a host that has all shards, or from the "
                                 "running cluster",
                                 s.id));
    auto files = s.id == 0 ? std::move(first) : open_shard_of(fmt::format("{}-{}", path, s.id), own);
    if (!files) return tl::unexpected(files.error());
    auto view = view_of(*files, s.id);
    if (!view) return failure(fmt::format("read shard {}", s.id), view.error());
    out.shards.push_back(std::move(*view));
  }
  if (auto ok = check_complete(*map, out); !ok) return tl::unexpected(ok.error());
  return out;
}

} // namespace troupe::actors::cluster
