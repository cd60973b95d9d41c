#include "actors/store/member/shard_files.hpp"
#include "actors/framework/base/chance.hpp"
#include "actors/store/interface/sync_board.hpp"
#include "actors/store/member/replica_record.hpp"
#include "net/owned/directory.hpp"
#include "storage/log/journal.hpp"
#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <future>
#include <unistd.h>
#include <utility>

namespace troupe::actors::store {

namespace engine = storage::engine;
namespace raft = storage::raft;

namespace {

/// Whether a restart is to find anything.
bool kept(const store_config& c) { return !c.path.empty() && !c.forgetful; }

/// Of a log that nobody wants back, and of those that were kept before there were journals.
engine::options log_options(const store_config& c) {
  return {.path = c.path + "/log", .families = storage::log::families(), .write_buffer_bytes = c.write_buffer_bytes,
          .cache_bytes = 1 << 20, .write_ahead_log = true, .forgetful = c.forgetful, .shares_memory = c.shares_memory};
}

/// Without a write-ahead log: the raft log is one.
engine::options state_options(const store_config& c) {
  return {.path = c.path + "/state", .families = storage::mvcc::state::families(),
          .write_buffer_bytes = c.write_buffer_bytes, .cache_bytes = c.cache_bytes, .write_ahead_log = false,
          .forgetful = c.forgetful, .compress = true, .shares_memory = c.shares_memory};
}

storage::mvcc::state_config state_config_of(const store_config& c) {
  return {.operations_max = c.operations_max, .recent_bytes = c.recent_bytes, .recent_key_bytes = c.recent_key_bytes};
}

engine::result<std::shared_ptr<engine::engine>> open_engine(const engine::options& o, bool memory) {
  if (memory) return std::shared_ptr<engine::engine>(engine::open_memory(o));
  auto opened = engine::open_rocksdb(o);
  if (!opened) return tl::unexpected(opened.error());
  return std::shared_ptr<engine::engine>(std::move(*opened));
}

using log_result = engine::result<std::unique_ptr<storage::log::raft_log>>;

log_result open_log_database(const store_config& c) {
  auto opened = open_engine(log_options(c), c.path.empty());
  if (!opened) return tl::unexpected(opened.error());
  return storage::log::open(std::move(*opened));
}

engine::result<void> remove_from_replica(const store_config& c, std::string_view name) {
  if (const auto removed = net::owned::directory(c.path).remove(name); !removed)
    return engine::failure(
        engine::error{engine::errc::io, fmt::format("delete {}/{}: {}", c.path, name, removed.error())});
  return {};
}

/// Up to layout 1 the log was a database. It stays until the directory is declared to have the new layout, so that a
/// crash on the way costs nothing.
engine::result<void> copy_old_log(const store_config& c) {
  for (const auto* name : {"SYNCED", "journal"})
    if (auto ok = remove_from_replica(c, name); !ok) return ok;
  auto from = open_log_database(c);
  if (!from) return tl::unexpected(from.error());
  if ((*from)->fresh()) return engine::failure(engine::error{engine::errc::damaged, c.path + "/log is empty"});
  auto to = storage::log::open_journal(c.path + "/journal", system_chance);
  if (!to) return tl::unexpected(to.error());
  return storage::log::copy(**from, **to);
}

log_result open_log(const store_config& c) {
  if (!kept(c)) return open_log_database(c);
  return storage::log::open_journal(c.path + "/journal", system_chance, storage::log::journal_file_bytes,
                                    c.path + "/SYNCED");
}

/// What the state of a new group has to hold besides nothing. Members that join get it with the state: the log begins
/// behind it.
engine::result<std::uint64_t> prepare_state(storage::mvcc::state& state, const store_config& c) {
  namespace mvcc = storage::mvcc;
  std::vector<mvcc::command> commands;
  if (c.begin_revision > 1) {
    commands.emplace_back(mvcc::placement_request(mvcc::advance_request{c.begin_revision}));
    commands.emplace_back(mvcc::compact_request{c.begin_revision});
  }
  for (auto& prefix : c.closed_prefixes) commands.emplace_back(mvcc::placement_request(mvcc::fence_request{prefix}));
  std::uint64_t index = 0;
  for (auto& command : commands)
    if (auto done = state.apply(++index, 1, command); !done.answer)
      return engine::failure(engine::error{engine::errc::damaged, "cannot initialize the new state"});
  if (auto ok = state.commit(); !ok) return tl::unexpected(ok.error());
  return index;
}

engine::result<void> found_group(shard_files& files, const store_config& c) {
  storage::log::record record;
  record.snapshot = raft::snapshot_meta{};
  if (!c.join) {
    record.snapshot->members.voters = {{c.self}};
    auto prepared = prepare_state(*files.state, c);
    if (!prepared) return tl::unexpected(prepared.error());
    if (*prepared > 0) {
      record.snapshot->index = {*prepared};
      record.snapshot->term = {1};
      record.hard = raft::hard_state{{1}, {}, {*prepared}};
    }
  }
  record.must_sync = true;
  return files.log->write({&record, 1});
}

/// The two databases are written apart; these must hold whatever instant a crash hits.
engine::result<void> check_fit(const shard_files& files) {
  auto applied = files.state->applied_index(), last = files.log->last_index().value;
  auto first = files.log->first_index().value;
  auto damaged = [](std::string detail) {
    return engine::failure(engine::error{engine::errc::damaged, std::move(detail)});
  };
  if (applied > last)
    return damaged(fmt::format("the log ends at entry {}, but entry {} was applied: the log has lost entries", last,
                               applied));
  if (applied + 1 < first)
    return damaged(
        fmt::format("the log starts at entry {}, but only entry {} was applied: the entries in between are missing",
                    first, applied));
  return {};
}

} // namespace

namespace {

namespace fs = std::filesystem;

std::string incoming_path(const store_config& c) { return c.path + "/state.incoming"; }
/// Names the log entry up to which the incoming state is complete.
std::string incoming_mark(const store_config& c) { return c.path + "/state.incoming.complete"; }

engine::result<void> io_error(std::string_view doing, const std::error_code& e) {
  return engine::failure(engine::error{engine::errc::io, fmt::format("{}: {}", doing, e.message())});
}

/// A leftover would be merged into the next snapshot.
engine::result<void> drop_incoming(const store_config& c) {
  for (const auto* name : {"state.incoming.complete", "state.incoming", "state.old"})
    if (auto ok = remove_from_replica(c, name); !ok) return ok;
  return {};
}

/// Renames so that at every instant a restart finds either state.
engine::result<void> swap_directories(const store_config& c) {
  auto state = c.path + "/state", old = c.path + "/state.old";
  if (fs::exists(incoming_path(c))) {
    if (auto ok = remove_from_replica(c, "state.old"); !ok) return ok;
    constexpr auto durable = storage::files::durability::power_failure;
    if (fs::exists(state))
      if (auto ok = engine::to_result(storage::files::move(state, old, durable)); !ok) return ok;
    if (auto ok = engine::to_result(storage::files::move(incoming_path(c), state, durable)); !ok) return ok;
  }
  return drop_incoming(c);
}

/// A crash may have come between the end of a transfer and its installation. The log tells whether it was to be
/// installed: then it begins behind it.
engine::result<void> settle_incoming(const store_config& c, const raft::log_reader& log) {
  std::ifstream mark(incoming_mark(c));
  if (!mark && errno != ENOENT) return io_error("read " + incoming_mark(c), {errno, std::generic_category()});
  std::uint64_t index = 0;
  if (mark >> index && index > 0 && log.snapshot().index.value == index) return swap_directories(c);
  return drop_incoming(c);
}

} // namespace

engine::result<void> shard_files::write_log(std::span<const storage::log::record> records,
                                            const std::function<std::chrono::nanoseconds()>& now) {
  bool counts = syncs && std::any_of(records.begin(), records.end(), [](auto& r) { return r.must_sync; });
  auto begun = counts ? now() : std::chrono::nanoseconds{};
  engine::result<void> done;
  try {
    done = log->write(records);
  } catch (const std::exception& e) { // As after a failed sync, it is unknown what reached the disk.
    done = engine::failure(engine::error{engine::errc::io, e.what()});
  }
  if (!done && !log_failed_) {
    log_error_ = done.error().text();
    log_failed_ = true;
  }
  if (!counts) return done;
  policies::inspection::sync_sample s;
  s.took_ns = static_cast<std::uint64_t>(std::max<std::int64_t>(0, (now() - begun).count()));
  for (auto& r : records) {
    s.entries += r.entries.size();
    for (auto& e : r.entries) s.bytes += e.view().size();
  }
  if (done) syncs->add(shard, s);
  return done;
}

engine::result<std::shared_ptr<engine::engine>> shard_files::make_incoming(const store_config& c) {
  if (log_failed_) return engine::failure(engine::error{engine::errc::closed, "the log must be reopened first"});
  incoming.reset();
  auto options = state_options(c);
  if (kept(c)) {
    if (auto ok = drop_incoming(c); !ok) return tl::unexpected(ok.error());
    options.path = incoming_path(c);
  } else {
    options.path += fmt::format("-{}", ++made_);
  }
  auto opened = open_engine(options, c.path.empty());
  if (opened) incoming = *opened;
  return opened;
}

engine::result<void> shard_files::complete_incoming(const store_config& c, std::uint64_t index) {
  if (!kept(c)) return {};
  if (auto ok = incoming->flush(true); !ok) return ok;
  incoming.reset();
  return engine::to_result(
      storage::files::replace(incoming_mark(c), fmt::format("{}\n", index), storage::files::durability::power_failure));
}

engine::result<void> shard_files::install_incoming(const store_config& c) {
  const std::lock_guard guard(inspection_);
  state.reset();
  auto from = std::exchange(incoming, nullptr);
  if (kept(c)) {
    if (auto ok = swap_directories(c); !ok) return ok;
    auto opened = open_engine(state_options(c), false);
    if (!opened) return tl::unexpected(opened.error());
    from = std::move(*opened);
  }
  auto fresh = storage::mvcc::state::open(std::move(from), state_config_of(c));
  if (!fresh) return tl::unexpected(fresh.error());
  state = std::move(*fresh);
  return {};
}

engine::result<std::vector<engine::live_file>> shard_files::live_files() const {
  const std::lock_guard guard(inspection_);
  if (!directory || !state) return {};
  auto out = state->live_files();
  if (!out) return out;
  std::ranges::move(log->live_files(), std::back_inserter(*out));
  out->push_back(directory->format_file());
  if (identity.member != 0) out->push_back(identity_file(directory->path(), identity));
  return out;
}

void shard_files::note_damage(std::string description, std::string_view outdated) {
  const std::lock_guard guard(inspection_);
  if (damage_.empty() || damage_ == outdated) damage_ = std::move(description);
}

std::string shard_files::damage() const {
  const std::lock_guard guard(inspection_);
  return damage_;
}

std::uint64_t shard_files::take_over() {
  std::lock_guard guard(mutex_);
  return ++writer_;
}

engine::result<std::shared_ptr<shard_files>> open_shard(const store_config& c) {
  auto files = std::make_shared<shard_files>();
  files->shard = c.shard;
  files->syncs = c.syncs;
  bool memory = c.path.empty(), keeps = kept(c);
  if (keeps) {
    auto directory = engine::directory::open(c.path);
    if (!directory) return tl::unexpected(directory.error());
    files->directory = std::make_unique<engine::directory>(std::move(*directory));
    const auto identity = load_identity(c.path);
    if (!identity) return tl::unexpected(identity.error());
    files->identity = *identity;
    if (files->directory->format() < 2)
      if (auto ok = copy_old_log(c); !ok) return tl::unexpected(ok.error());
  }
  // A crash may have left files. The databases create their directories again.
  if (c.forgetful && !memory)
    if (const auto removed = net::owned::directory(c.path).remove_self(); !removed)
      return engine::failure(engine::error{engine::errc::io, removed.error().message()});
  if (keeps && (fs::exists(incoming_path(c)) || fs::exists(incoming_mark(c)) || fs::exists(c.path + "/state.old"))) {
    auto log = open_log(c);
    if (!log) return tl::unexpected(log.error());
    if (auto ok = settle_incoming(c, **log); !ok) return tl::unexpected(ok.error());
  }
  // Opening is mostly waiting for syncs: the two may wait at the same time.
  auto log_opening = std::async(memory ? std::launch::deferred : std::launch::async, [&] { return open_log(c); });
  auto state_engine = open_engine(state_options(c), memory);
  auto log = log_opening.get();
  if (!log) return tl::unexpected(log.error());
  if (!state_engine) return tl::unexpected(state_engine.error());
  files->log = std::move(*log);
  auto state = storage::mvcc::state::open(std::move(*state_engine), state_config_of(c));
  if (!state) return tl::unexpected(state.error());
  files->state = std::move(*state);
  if (files->log->fresh()) {
    if (files->directory && !files->directory->fresh())
      return engine::failure(engine::error{engine::errc::damaged, c.path + "/journal is empty"});
    if (auto ok = found_group(*files, c); !ok) return tl::unexpected(ok.error());
  }
  if (auto ok = check_fit(*files); !ok) return tl::unexpected(ok.error());
  if (keeps) {
    if (auto ok = files->directory->complete(); !ok) return tl::unexpected(ok.error());
    if (auto ok = remove_from_replica(c, "log"); !ok) return tl::unexpected(ok.error());
  }
  return files;
}

} // namespace troupe::actors::store
