#include "actors/store/member/renewals.hpp"
#include "actors/store/interface/causes.hpp"
#include "policies/framework/mutations.hpp"
#include "policies/store/interface/lease_renewal.hpp"
#include <spdlog/spdlog.h>

// A plain renewal changes nothing in a held Lease but the times. The store's leader recognizes it by comparing the
// stored values. A window has these steps:
// - Open: the key `/troupe/renewals/SHARD` reserves the next revisions, and names the Leases.
// - Renew: nothing is logged. Every member adds the version to its `mvcc::overlay` and publishes it. The leader
//   responds when all members have acknowledged it in its term.
// - Close: the last renewal of each Lease is logged at its own revision, so that the holder's next update does not
//   conflict. This precedes any other write, membership change or requested transfer.
// - Recover: a new leader that finds the key first jumps past the reserved revisions, writes each Lease at a new
//   revision, and deletes the key.
//
// This is safe for the following reasons, which renewal_invariants.hpp turns into checks:
// - No revision is reused. Only the leader that committed the key assigns reserved revisions. The next entry that takes
//   a revision belongs to its close or follows a recovery.
// - Compares and fencing are unchanged. Every other transaction runs after the window, on the replicated state.
//   Replicas, checksums, snapshots and backups never depend on the overlay.
// - A Lease has one holder. The holder changes only through the log. A new leader is elected after the last
//   acknowledged renewal was sent, so the recovery can only extend a Lease. It sets `renewTime` to the current time:
//   client-go compares the content, and a candidate that saw an old record again would consider it expired.
// - A failover does not keep a failed host alive. A new leader that ran throughout the window has every acknowledged
//   renewal. It keeps the content of node Leases and of the elected components' Leases. Troupe's candidates do not
//   treat that write as evidence that the holder is running.
// - Reads see every acknowledged renewal, because all members have it. A member that restarted or installed a snapshot
//   during a window holds linearizable reads until the window ends. With acknowledgements from only a quorum, ReadIndex
//   would have to carry the overlay's revision, and members would need a second way to catch up.
// - Older releases can read the log, which has no new commands. They reject the leader's probe, so no window opens
//   while one is a member. A sole member also writes the jump behind the end of its log, where the next write replaces
//   it. An older release therefore skips the reserved revisions after a crash.

namespace troupe::actors::store {

namespace {

using policies::cluster::lease_objects_prefix;
using policies::mutations::bug;

constexpr std::size_t window_keys_max = 256;
constexpr caf::timespan renewal_ack_timeout = std::chrono::milliseconds(250);
constexpr std::chrono::seconds window_retry_delay{10};
constexpr std::string_view node_objects_prefix = "/registry/nodes/";
constexpr std::chrono::seconds node_report_spacing{5}; ///< More frequent reports count as activity.

/// Returns the put of a transaction that only replaces one version of one key, or null.
const mvcc::put_request* conditional_put_of(const mvcc::txn_request& request) {
  if (request.compares.size() != 1 || request.success.size() != 1) return nullptr;
  const auto* update = std::get_if<mvcc::put_request>(&request.success.front());
  if (!update || !update->value || update->lease != 0 || update->prev_kv || update->ignore_value) return nullptr;
  const auto& condition = request.compares.front();
  const bool matches = condition.keys.key == update->key && condition.keys.range_end.empty() &&
                       condition.target == mvcc::compare_target::mod_revision &&
                       condition.op == mvcc::compare_operator::equal;
  return matches ? update : nullptr;
}

/// The compare is always true. It marks the entry as a part of the window.
mvcc::command put_in_window(const std::string& window_key, const std::string& key, mvcc::bytes value) {
  mvcc::txn_request out;
  out.compares.push_back({{window_key, {}}, mvcc::compare_target::version, mvcc::compare_operator::greater, -1, {}});
  out.success.emplace_back(mvcc::put_request{.key = key, .value = std::move(value)});
  return out;
}

mvcc::command skip_revisions_to(mvcc::revision last) { return mvcc::placement_request(mvcc::advance_request{last}); }

mvcc::command end_of_window(const std::string& window_key) {
  mvcc::txn_request out;
  out.success.emplace_back(mvcc::delete_range_request{.keys = {window_key, {}}});
  return out;
}

bool is_end_of_window(const mvcc::command& command, const std::string& window_key) {
  const auto* txn = std::get_if<mvcc::txn_request>(&command);
  if (!txn || txn->success.size() != 1) return false;
  const auto* removal = std::get_if<mvcc::delete_range_request>(&txn->success.front());
  return removal && removal->keys.key == window_key;
}

/// Any other command ends a window. An older release would not delete the window's key.
bool can_be_in_window(const mvcc::command& command, const std::string& window_key) {
  if (const auto* txn = std::get_if<mvcc::txn_request>(&command))
    return !txn->compares.empty() && txn->compares.front().keys.key == window_key;
  return std::holds_alternative<mvcc::compact_request>(command) ||
         std::get_if<mvcc::advance_request>(std::get_if<mvcc::placement_request>(&command)) != nullptr;
}

} // namespace

renewal_replica::renewal_replica(replica& member, const store_config& config, watch_table& watches)
    : member_(member), watches_(watches),
      window_key_(std::string(policies::cluster::renewal_window_prefix) + std::to_string(config.shard)),
      last_entry_at_start_{member.fsm().entries_log().last_term(), member.fsm().entries_log().last_index()} {}

void renewal_replica::load() {
  member_.overlay() = mvcc::overlay();
  const auto stored = find(window_key_);
  window_ = stored ? stored->mod_revision : 0;
  is_complete_ = false;
}

mvcc::key_value_ptr renewal_replica::find(const std::string& key) const {
  mvcc::range_progress found;
  if (const auto ok = member_.overlay().range_step(member_.kv(), {.keys = {key, {}}}, found); !ok)
    if (ok.error().code == mvcc::errc::storage) member_.fail("read", ok.error().detail);
  return found.response.kvs.empty() ? nullptr : found.response.kvs.front();
}

void renewal_replica::applied(raft::entry_id entry, const mvcc::command& command, std::vector<mvcc::event>& events) {
  auto& overlay = member_.overlay();
  if (!can_be_in_window(command, window_key_)) {
    if (std::exchange(window_, 0) == 0) return;
    if (is_end_of_window(command, window_key_))
      policies::cluster::check_window_end(!overlay.events().empty(), member_.kv().current(), member_.revision());
    return overlay.close();
  }
  if (events.empty()) return;
  const auto& version = *events.front().kv;
  if (version.key == window_key_) {
    window_ = version.mod_revision;
    // An earlier actor may have acknowledged renewals if it had this entry. A later term can replace its last entries.
    is_complete_ = entry.index > last_entry_at_start_.index || entry.term > last_entry_at_start_.term;
    return;
  }
  const bool was_published = overlay.stored(version);
  policies::cluster::check_logged_version(version.mod_revision, overlay.newest(), was_published);
  if (was_published) events.clear();
}

bool renewal_replica::receive(const lease_renewal& renewal, const disk_guard& disk) {
  if (member_.stopped() || renewal.term != member_.fsm().term().value || disk.needs_syncs()) return false;
  const bool is_next =
      window_ != 0 && is_complete_ && renewal.window == window_ && renewal.revision == member_.revision() + 1;
  const auto previous = is_next ? find(renewal.key) : nullptr;
  if (previous) renew(previous, mvcc::make_bytes(renewal.value));
  return previous != nullptr;
}

mvcc::key_value_ptr renewal_replica::renew(const mvcc::key_value_ptr& previous, mvcc::bytes value) {
  const auto change = member_.overlay().put(member_.kv(), previous, std::move(value));
  if (tracing::is_active()) tracing::note_cause(event_key(change));
  watches_.publish(std::span(&change, 1), change.kv->mod_revision);
  return change.kv;
}

renewal_leader::verdict renewal_leader::write(const mvcc::txn_request& request, const asker& caller) {
  update();
  // A member that cannot hold writes back would have to reject them during a recovery.
  if (!term_ || config_.forgetful || config_.patience.count() == 0) return verdict::other_write;
  const auto* change = conditional_put_of(request);
  const auto previous = change && change->key.starts_with(lease_objects_prefix) ? local_.find(change->key) : nullptr;
  std::optional<std::chrono::seconds> duration;
  if (previous && previous->lease == 0 && previous->mod_revision == request.compares.front().number)
    duration = policies::cluster::plain_renewal(*previous->value, *change->value);
  if (!duration) {
    if (phase_ == phase::open && change && change->key.starts_with(node_objects_prefix) &&
        member_.now() >= std::exchange(last_node_report_, member_.now()) + node_report_spacing)
      return verdict::node_report;
    last_write_ = member_.now();
    if (!request.compares.empty()) expiries_.erase(request.compares.front().keys.key);
    return verdict::other_write;
  }
  const bool is_known = expiries_.contains(change->key);
  if (is_known || expiries_.size() < window_keys_max)
    expiries_[change->key] = member_.now() + *duration;
  else
    retry_at_ = member_.now() + window_retry_delay;
  const bool is_used_up = member_.revision() >= window_ + reserved_revisions() && !active(bug::unreserved_renewal);
  if (phase_ != phase::open || !is_known || is_used_up || !is_healthy()) {
    close(); // The window's record may lack this key, so it must end even if the log rejects the renewal.
    return verdict::durable_renewal;
  }
  policies::cluster::check_assignment({.phase = phase_,
                                       .revision = member_.revision() + 1,
                                       .own_window = window_,
                                       .applied_window = local_.window(),
                                       .reserved = reserved_revisions(),
                                       .crash_guard = window_bound_});
  replicate(local_.renew(previous, change->value), caller);
  return verdict::handled;
}

/// Waits for all members, not only for a quorum, so that their linearizable reads need nothing but ReadIndex.
void renewal_leader::replicate(const mvcc::key_value_ptr& version, const asker& caller) {
  const auto members = raft::members(member_.fsm().members());
  pending_renewal renewal{caller, version, members.size() - 1};
  if (renewal.missing_acks == 0) return respond(renewal);
  pending_.emplace(version->mod_revision, std::move(renewal));
  const auto message = share(lease_renewal{.term = term_.value,
                                           .window = window_,
                                           .revision = version->mod_revision,
                                           .key = version->key,
                                           .value = *version->value});
  for (const auto id : members)
    if (id.value != config_.self) start_task(send_renewal(id.value, message));
}

task<> renewal_leader::send_renewal(std::uint64_t id, shared<lease_renewal> renewal) {
  const auto peer = peers_.at(id);
  const auto ack = co_await member_.self()->request(peer, renewal_ack_timeout, renew_atom::value, renewal).or_error();
  const auto found = pending_.find(renewal->revision);
  if (found == pending_.end()) co_return;
  if (ack && *ack) {
    if (--found->second.missing_acks == 0 || active(bug::early_renewal_reply))
      respond(pending_.extract(found).mapped());
  } else if (phase_ == phase::open) {
    spdlog::info("store: renewal_not_acknowledged member={} why=\"{}\"", id,
                 ack ? "the member has missed a renewal, or its disk is slow" : text_of(ack.error()));
    retry_at_ = member_.now() + window_retry_delay;
    close(); // The caller gets its response when the renewal is durable.
  }
}

void renewal_leader::respond(const pending_renewal& renewal) const {
  const auto revision = renewal.version->mod_revision;
  policies::cluster::check_response(revision, renewal.missing_acks, member_.kv().current());
  mvcc::txn_response response;
  response.header_revision = revision;
  response.succeeded = true;
  response.responses.emplace_back(mvcc::put_response{renewal.version, nullptr});
  renewal.caller.deliver(share(std::move(response)));
}

void renewal_leader::enter(phase next) {
  policies::cluster::check_transition(phase_, next);
  phase_ = next;
}

/// A recovery skips these revisions, which must not push the recent history out.
mvcc::revision renewal_leader::reserved_revisions() const {
  constexpr auto most = static_cast<std::uint64_t>(policies::cluster::renewal_window::revisions_max);
  return static_cast<mvcc::revision>(std::min(most, config_.history_revisions_max / 8));
}

bool renewal_leader::is_healthy() const {
  const auto& fsm = member_.fsm();
  if (fsm.is_transferring() || fsm.members().joint() || fsm.entries_log().members_index() > fsm.commit_index())
    return false;
  if (disk_.needs_syncs() || env_.fitness()->is_impaired()) return false;
  return std::ranges::all_of(fsm.progress_of_members(), [&](const raft::progress_view& peer) {
    return peer.id == fsm.id() || (peer.alive && peers_.contains(peer.id.value) &&
                                   !env_.fitness()->is_peer_impaired(policies::cluster::node_of(peer.id.value)));
  });
}

/// Finds out whether a member supports windows.
task<> renewal_leader::probe_member(std::uint64_t id) {
  const auto peer = peers_.at(id);
  const auto ack = co_await member_.self()->request(peer, renewal_ack_timeout, can_renew_atom::value).or_error();
  const auto found = peers_.find(id);
  if (!ack)
    spdlog::debug("store: renewals_stay_durable member={} why=\"{}\"", id, text_of(ack.error()));
  else if (found != peers_.end() && found->second.address() == peer.address())
    capable_peers_.insert(id);
}

void renewal_leader::try_open() {
  using policies::cluster::window_step;
  if (phase_ != phase::closed) return;
  std::vector<std::uint64_t> unconfirmed;
  for (const auto id : raft::members(member_.fsm().members()))
    if (id.value != config_.self && !capable_peers_.contains(id.value)) unconfirmed.push_back(id.value);
  const auto step = policies::cluster::next_window_step({.now = member_.now(),
                                                         .last_write = last_write_,
                                                         .retry_at = retry_at_,
                                                         .next_probe = next_probe_,
                                                         .is_healthy = is_healthy(),
                                                         .is_supported = unconfirmed.empty(),
                                                         .is_fenced = is_fenced()});
  if (step == window_step::probe_members) {
    next_probe_ = member_.now() + window_retry_delay;
    for (const auto id : unconfirmed)
      start_task(probe_member(id));
  }
  if (step != window_step::open) return;
  policies::cluster::renewal_window record{reserved_revisions()};
  for (const auto& [key, expiry] : expiries_)
    record.keys.push_back(key);
  const auto& key = local_.window_key();
  if (!propose({put_in_window(key, key, mvcc::make_bytes(encode_renewal_window(record)))})) return;
  enter(phase::opening);
  has_opened_ = false;
  opening_index_ = member_.fsm().entries_log().last_index();
  const auto unapplied = static_cast<mvcc::revision>(opening_index_.value - member_.kv().applied_index());
  window_bound_ = member_.revision() + unapplied + record.revisions;
}

/// Whether the state would reject a window's writes, because Leases are moving to another shard.
bool renewal_leader::is_fenced() const {
  const auto leases = mvcc::key_range::prefix(lease_objects_prefix);
  return std::ranges::any_of(member_.kv().fences(),
                             [&](const auto& prefix) { return leases.overlaps(mvcc::key_range::prefix(prefix)); });
}

bool renewal_leader::close() {
  update();
  if (phase_ == phase::closed || phase_ == phase::recovering) return phase_ == phase::closed;
  enter(phase::closing);
  std::vector<mvcc::command> commands;
  // Each Lease keeps its revision, so its holder's next renewal does not conflict.
  if (has_opened_ && !active(bug::unlogged_renewals))
    for (const auto& change : member_.overlay().events()) {
      commands.push_back(skip_revisions_to(change.kv->mod_revision - 1));
      commands.push_back(put_in_window(local_.window_key(), change.kv->key, change.kv->value));
    }
  commands.push_back(end_of_window(local_.window_key()));
  if (!propose(commands)) return false;
  enter(phase::closed);
  return true;
}

void renewal_leader::update() {
  const auto term = !member_.stopped() && member_.is_leader() ? member_.fsm().term() : raft::term_number();
  if (std::exchange(term_, term) != term) {
    fail_pending();
    expiries_.clear();
    phase_ = term && !config_.forgetful && may_inherit_window() ? phase::recovering : phase::closed;
  }
  if (member_.stopped()) return;
  if (!pending_.empty() && local_.window() != window_)
    for (const auto& [revision, renewal] : std::exchange(pending_, {}))
      respond(renewal);
  if (phase_ == phase::recovering && member_.kv().applied_term() == term_.value) recover();
  if (phase_ != phase::opening || member_.kv().applied_index() < opening_index_.value) return;
  window_ = local_.window();
  // Entries of a shard move may have been ahead of the window in the log.
  has_opened_ = window_ != 0 && window_ + reserved_revisions() <= window_bound_ && !is_fenced();
  enter(has_opened_ ? phase::open : phase::closing);
}

/// Whether a window can be open at the end of the log, which a new leader has not applied yet.
bool renewal_leader::may_inherit_window() const {
  if (local_.find(local_.window_key())) return true;
  const auto& raft_log = member_.fsm().entries_log();
  for (auto index = raft_log.last_index(); index.value > member_.kv().applied_index(); --index.value) {
    const auto entries = raft_log.read(index, index + 1, 1);
    if (!entries || entries->empty()) return true;
    if (entries->front().kind != raft::entry_kind::command) continue;
    const auto command = mvcc::decode_command(entries->front().view());
    if (!command) return true;
    if (!std::holds_alternative<mvcc::compact_request>(*command))
      return can_be_in_window(*command, local_.window_key());
  }
  return false;
}

/// Each Lease gets a revision after the reserved ones, because a cache may have a version that this member lacks.
void renewal_leader::recover() {
  if (const auto stored = local_.find(local_.window_key())) {
    const auto record = policies::cluster::decode_renewal_window(*stored->value);
    std::vector<mvcc::command> commands;
    if (!active(bug::unskipped_window)) commands.push_back(skip_revisions_to(stored->mod_revision + record.revisions));
    const bool has_acknowledged_renewals = local_.window() == stored->mod_revision && !local_.is_stale();
    for (const auto& key : record.keys) {
      const auto lease = local_.find(key);
      if (!lease) continue;
      const bool keeps_content = has_acknowledged_renewals && policies::cluster::is_host_lease(key);
      auto value = keeps_content ? *lease->value : policies::cluster::renewed_lease(*lease->value, env_.now());
      if (!value) continue;
      policies::cluster::check_recovered_lease(*lease->value, *value);
      commands.push_back(put_in_window(local_.window_key(), key, mvcc::make_bytes(std::move(*value))));
    }
    commands.push_back(end_of_window(local_.window_key()));
    if (!propose(commands)) return;
    spdlog::info("store: renewals_recovered shard={} leases={}", config_.shard, record.keys.size());
  }
  enter(phase::closed);
}

/// Raft appends all of the commands or none.
bool renewal_leader::propose(const std::vector<mvcc::command>& commands) {
  std::vector<raft::payload> entries;
  entries.reserve(commands.size());
  for (const auto& command : commands)
    entries.push_back(mvcc::make_bytes(mvcc::encode(command)));
  if (member_.stopped() || !member_.fsm().propose(entries)) return false;
  member_.wake();
  return true;
}

/// Raft does not know this entry, so the next write replaces it. After a crash, even an older release applies it. With
/// other members, two different entries of one term and index would break Raft's log matching.
void renewal_leader::add_crash_guard(raft::entries& written) {
  if (phase_ == phase::closed || phase_ == phase::recovering || written.empty()) return;
  if (raft::members(member_.fsm().members()).size() != 1) return;
  auto guard = written.back();
  guard_index_ = ++guard.index;
  guard.kind = raft::entry_kind::command;
  guard.data = mvcc::make_bytes(mvcc::encode(skip_revisions_to(window_bound_)));
  written.push_back(std::move(guard));
}

void renewal_leader::tick() {
  update();
  // An expired Lease must leave the window, or a recovery would renew it.
  const auto expired = std::erase_if(expiries_, [now = member_.now()](const auto& each) { return each.second <= now; });
  if (expired > 0 || phase_ == phase::closing || (phase_ == phase::open && !is_healthy())) close();
}

/// The member may have restarted without its renewals, and with another release.
void renewal_leader::peer_changed(std::uint64_t id) {
  capable_peers_.erase(id);
  close();
}

void renewal_leader::fail_pending() {
  for (const auto& [revision, renewal] : std::exchange(pending_, {}))
    renewal.caller.deliver(make_error(errc::may_have_happened, "the leader changed before it responded"));
}

} // namespace troupe::actors::store
