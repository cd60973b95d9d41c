#include "actors/store/member/queries.hpp"
#include "actors/store/interface/error.hpp"
#include "storage/mvcc/state.hpp"

// Watch caches, lists and shard moves set `bounded_scan`. A page then ends at the next key once it has read 16 MiB,
// including old and deleted versions. Such a page can be empty, and names the key at which to continue. Older hosts
// ignore the flag. For other callers, `range_reader` reads the range in such steps at one revision, and then responds.
// A transaction takes one step, so the leader checks the size of its ranges before it proposes the entry. Deleting a
// range has no limit.

namespace troupe::actors::store {

/// A state to sum up, and at which revision.
struct hash_job {
  mvcc::revision at = 0, current = 0, compacted = 0;
  std::shared_ptr<shard_files> files;                ///< into which the view looks
  std::shared_ptr<int> under_way;                    ///< held until the answer is there
  std::shared_ptr<const storage::engine::view> view; ///< last, as it goes first
};

} // namespace troupe::actors::store

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::store::hash_job)

namespace troupe::actors::store {

namespace {

/// Walks over all of a state, so that the shard does not wait for it. Answers once and ends.
using hasher_actor = caf::typed_actor<caf::replies_to<state_atom, hash_job>::with<shared<command_response>>>;

struct hasher_state {
  static inline const char* name = "hasher";
};

hasher_actor::behavior_type hasher(stateful<hasher_state, hasher_actor::base>* self) {
  return {[self](state_atom, const hash_job& job) -> caf::result<shared<command_response>> {
    self->quit();
    auto hash = storage::mvcc::state_hash(*job.view, job.at, job.compacted);
    if (!hash) return make_error(errc::storage_failed, hash.error().text());
    command_response out;
    out.header_revision = job.current;
    out.hash = *hash;
    out.compact_revision = job.compacted;
    return share(std::move(out));
  }};
}

} // namespace

caf::result<shard_view> view_of(const replica& member, bool installing_snapshot) {
  if (member.stopped()) return store_stopped();
  if (installing_snapshot) return make_error(errc::unavailable, "the member is installing a snapshot");
  auto& kv = member.kv();
  auto seen = kv.snapshot();
  if (!seen) return make_error(errc::storage_failed, seen.error().text());
  auto all = std::move(*seen);
  auto* contents = all.get();
  auto group = member.files()->looking;
  group->recalled = false; // The files outlive a member that restarts, and its recall must not.
  ++group->open;
  // The view keeps the files open, even if the member stops.
  auto release = [all = std::move(all), files = member.files(), group](const storage::engine::view*) mutable {
    all.reset();
    --group->open;
  };
  return shard_view{kv.current(), {contents, std::move(release)}, group};
}

store_status status_of(const replica& member) {
  auto& kv = member.kv();
  const auto& fsm = member.fsm();
  store_status s;
  s.revision = kv.current();
  s.compact_revision = kv.compacted();
  s.term = fsm.term().value;
  s.leader = fsm.leader().value_or(raft::server_id{}).value;
  s.self = fsm.id().value;
  s.applied_index = kv.applied_index();
  s.commit_index = fsm.commit_index().value;
  s.last_index = fsm.entries_log().last_index().value;
  s.snapshot_index = member.files()->log->snapshot().index.value;
  s.database_bytes = kv.size_bytes();
  s.leases = kv.leases().size();
  s.leading = member.is_leader();
  s.failed = member.stopped();
  s.damaged = !member.files()->damage().empty();
  std::map<std::uint64_t, raft::progress_view> progress;
  for (auto& p : fsm.progress_of_members())
    progress.emplace(p.id.value, p);
  for (auto id : raft::members(fsm.members())) {
    auto& m = s.members.emplace_back();
    m.id = id.value;
    m.voter = raft::is_voter(fsm.members(), id);
    if (auto found = progress.find(id.value); found != progress.end()) {
      m.match = found->second.match.value;
      m.alive = found->second.alive;
    }
  }
  return s;
}

command_result checksum_of(const replica& member, const environment& env, const hash_query& query) {
  constexpr long concurrent_max = 2;
  if (member.stopped()) return store_stopped();
  auto& kv = member.kv();
  if (query.at > kv.current()) return to_error(mvcc::error{mvcc::errc::future_revision, {}});
  if (query.at > 0 && query.at < kv.compacted())
    return to_error(mvcc::error{mvcc::errc::compacted, {}, kv.compacted()});
  if (member.files()->hashing.use_count() > concurrent_max)
    return make_error(errc::overloaded, "too many checksums are being computed");
  auto view = kv.snapshot();
  if (!view) return make_error(errc::storage_failed, view.error().text());
  hash_job job{query.at > 0 ? query.at : kv.current(),
               kv.current(),
               kv.compacted(),
               member.files(),
               member.files()->hashing,
               std::move(*view)};
  return member.self()->delegate(spawn_blocking(*member.self(), env, hasher), state_atom::value, std::move(job));
}

void range_reader::read(const mvcc::range_request& request, const asker& caller) {
  mvcc::range_progress progress;
  if (step(request, progress, caller)) return;
  if (waiting_.size() >= config_.waiting_max)
    return caller.deliver(make_error(errc::overloaded, "too many pending reads"));
  if (waiting_.empty())
    member_.self()->defer("resume_range", [this] { resume(); });
  else
    progress = mvcc::range_progress();
  waiting_.push_back({request, caller, std::move(progress), member_.now()});
}

bool range_reader::step(const mvcc::range_request& request, mvcc::range_progress& progress, const asker& caller) {
  const auto is_complete = member_.overlay().range_step(member_.kv(), request, progress);
  if (!is_complete) {
    caller.deliver(to_error(is_complete.error()));
    if (is_complete.error().code == mvcc::errc::storage) member_.fail("read", is_complete.error().detail);
    return true;
  }
  if (*is_complete) caller.deliver(share(std::move(progress.response)));
  return *is_complete;
}

void range_reader::resume() {
  constexpr std::chrono::minutes read_time_max{1}; // Abandoned reads must not delay their retries forever.
  if (waiting_.empty()) return;
  auto next = std::move(waiting_.front());
  waiting_.pop_front();
  if (member_.now() > next.since + read_time_max)
    next.caller.deliver(make_error(errc::overloaded, "reading the range took more than a minute"));
  else if (!step(next.request, next.progress, next.caller))
    waiting_.push_front(std::move(next));
  if (!waiting_.empty()) member_.self()->defer("resume_range", [this] { resume(); });
}

void range_reader::fail_all(const caf::error& reason) {
  for (const auto& each : waiting_)
    each.caller.deliver(reason);
  waiting_.clear();
}

} // namespace troupe::actors::store
