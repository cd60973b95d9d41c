#include "storage/backup/restore.hpp"
#include "storage/mvcc/codec.hpp"
#include "storage/mvcc/keys.hpp"
#include "storage/mvcc/state.hpp"
#include <limits>

namespace troupe::storage::backup {

namespace {

constexpr std::uint64_t first_index = 1, first_term = 1; // Of the entry that the state stands for.
constexpr std::size_t batch_entries = 256, batch_bytes = 1 << 20;

failure io_failure(const engine::error& e) { return failure(error{errc::io, e.text()}); }

bool is_empty(const engine::engine& e) {
  auto mark = e.find(mvcc::meta_family, mvcc::mark_key);
  auto cursor = e.scan(mvcc::kv_family, {});
  cursor->seek({});
  return mark && !*mark && !cursor->valid() && cursor->status().has_value();
}

} // namespace

result<restorer> restorer::begin(engine::engine& state, log::raft_log& log, restore_config config) {
  if (!log.fresh() || !is_empty(state)) return failure(error{errc::not_empty, {}});
  return restorer(state, log, std::move(config));
}

result<void> restorer::add(entry e) {
  if (auto* s = std::get_if<shard>(&e)) {
    newest_ = std::max(newest_, s->revision);
    ids_.clear();
    return {};
  }
  if (auto* l = std::get_if<lease>(&e)) add_lease(*l);
  else add_key(std::get<mvcc::key_value>(e));
  return ++waiting_ < batch_entries && changes_.bytes() < batch_bytes ? result<void>() : write();
}

void restorer::add_lease(const lease& l) {
  auto id = l.id;
  while (id == 0 || leases_.contains(id)) id = id == std::numeric_limits<mvcc::lease_id>::max() ? 1 : id + 1;
  std::string value;
  mvcc::writer(value).signed_number(l.ttl_seconds);
  changes_.put(mvcc::lease_family, mvcc::lease_key(id), value);
  leases_.insert(id);
  ids_[l.id] = id;
}

void restorer::add_key(mvcc::key_value& kv) {
  if (config_.edit && !config_.edit(kv)) return;
  if (kv.lease != 0) {
    // Leases may be listed after the revision was chosen: one that is missing ended in between, and its keys with it.
    if (!ids_.contains(kv.lease)) add_lease({kv.lease, 1});
    kv.lease = ids_[kv.lease];
    changes_.put(mvcc::lease_family, mvcc::lease_key(kv.lease, kv.key), {});
  }
  auto at = mvcc::version_key(mvcc::version_prefix(kv.key), {kv.mod_revision, 0});
  changes_.put(mvcc::kv_family, at, mvcc::encode_record(kv, false));
}

result<void> restorer::write() {
  waiting_ = 0;
  auto ok = state_->write(changes_, engine::durability::deferred);
  changes_.clear();
  if (!ok) return io_failure(ok.error());
  return {};
}

result<mvcc::revision> restorer::finish() {
  auto newest = std::max(newest_ + std::max<mvcc::revision>(1, config_.revisions_ahead), config_.revision_min);
  mvcc::mark m{first_index, first_term, newest, newest, {newest, 0}};
  changes_.put(mvcc::meta_family, mvcc::mark_key, encode(m));
  if (auto ok = write(); !ok) return tl::unexpected(ok.error());
  if (auto ok = state_->flush(true); !ok) return io_failure(ok.error());
  // Last: a log without its state would be refused as damaged, a state without its log as well.
  if (auto ok = found_group(); !ok) return tl::unexpected(ok.error());
  return newest;
}

result<void> restorer::found_group() {
  log::record r;
  r.snapshot = raft::snapshot_meta{{first_index}, {first_term}, {}};
  r.snapshot->members.voters = {{config_.member}};
  r.hard = raft::hard_state{{first_term}, {}, {first_index}};
  r.must_sync = true;
  if (auto ok = log_->write({&r, 1}); !ok) return io_failure(ok.error());
  return {};
}

result<summary> restore(reader& from, engine::engine& state, log::raft_log& log, const restore_config& config) {
  auto to = restorer::begin(state, log, config);
  if (!to) return tl::unexpected(to.error());
  if (auto head = from.open(); !head) return tl::unexpected(head.error());
  for (;;) {
    auto e = from.next();
    if (!e) return tl::unexpected(e.error());
    if (!*e) break;
    if (auto ok = to->add(std::move(**e)); !ok) return tl::unexpected(ok.error());
  }
  if (auto done = to->finish(); !done) return tl::unexpected(done.error());
  return from.found();
}

} // namespace troupe::storage::backup
