#include "actors/store/member/leases.hpp"
#include "actors/store/interface/error.hpp"
#include "actors/store/member/response_size.hpp"

namespace troupe::actors::store {

command_result lease_keeper::keepalive(mvcc::lease_id id) {
  if (!member_.is_leader()) return member_.not_leader();
  const auto ttl = deadlines_.keepalive(id, member_.now());
  if (!ttl) return to_error(mvcc::error{mvcc::errc::lease_not_found, {}});
  auto out = member_.response();
  out.lease = id;
  out.ttl_seconds = out.granted_seconds = *ttl;
  return share(std::move(out));
}

command_result lease_keeper::query(const lease_query& request) const {
  if (!member_.is_leader()) return member_.not_leader();
  const auto found = member_.kv().leases().find(request.id);
  if (found == member_.kv().leases().end()) return to_error(mvcc::error{mvcc::errc::lease_not_found, {}});
  auto out = member_.response();
  out.lease = request.id;
  out.granted_seconds = found->second.ttl_seconds;
  out.ttl_seconds = deadlines_.remaining(request.id, member_.now()).value_or(0);
  if (request.keys) out.keys.assign(found->second.keys.begin(), found->second.keys.end());
  if (response_bytes(out.keys) > remote_response_bytes_max)
    return make_error(errc::invalid_argument, "the keys of the lease exceed 64 MiB");
  return share(std::move(out));
}

command_result lease_keeper::list() const {
  auto out = member_.response();
  for (const auto& [id, lease] : member_.kv().leases())
    out.leases.emplace_back(id, lease.ttl_seconds);
  return share(std::move(out));
}

void lease_keeper::role_changed(bool is_leader) {
  deadlines_.clear();
  if (!is_leader) return;
  for (const auto& [id, lease] : member_.kv().leases())
    deadlines_.grant(id, lease.ttl_seconds, member_.now());
}

void lease_keeper::applied(const mvcc::command& command, const mvcc::result<mvcc::reply>& result) {
  const auto* revoke = std::get_if<mvcc::lease_revoke_request>(&command);
  // A revocation fails while the lease's keys are fenced for a move to another shard.
  if (!result && revoke) deadlines_.retry(revoke->id, member_.now() + retry_delay_);
  if (!result || !member_.is_leader()) return;
  const auto* placement = std::get_if<mvcc::placement_request>(&command);
  if (const auto* grant = std::get_if<mvcc::lease_grant_response>(&*result)) {
    deadlines_.grant(grant->id, grant->ttl_seconds, member_.now());
  } else if (revoke) {
    deadlines_.revoke(revoke->id);
  } else if (placement && std::holds_alternative<mvcc::import_request>(*placement)) {
    // The leases of imported keys start with their full time to live, as after an election.
    for (const auto& [id, lease] : member_.kv().leases())
      if (!deadlines_.remaining(id, member_.now())) deadlines_.grant(id, lease.ttl_seconds, member_.now());
  }
}

void lease_keeper::expire() {
  // A revocation deletes all keys of its lease at one revision, so a step can end only between leases.
  constexpr std::size_t revocations_per_tick = 64, keys_per_tick = 1024, bytes_per_tick = 8 << 20;
  const auto& leases = member_.kv().leases();
  for (std::size_t count = 0, keys = 0, bytes = 0;
       count < revocations_per_tick && keys < keys_per_tick && bytes < bytes_per_tick; ++count) {
    const auto due = deadlines_.expired(member_.now(), 1);
    if (due.empty()) return;
    if (const auto lease = leases.find(due.front()); lease != leases.end()) keys += lease->second.keys.size();
    // The revocation reads the same keys, and stops the member if that fails again.
    bytes += member_.kv().lease_bytes(due.front(), bytes_per_tick - bytes).value_or(bytes_per_tick);
    if (!proposals_.propose_internal(mvcc::lease_revoke_request{due.front()}))
      deadlines_.retry(due.front(), member_.now() + retry_delay_);
  }
}

} // namespace troupe::actors::store
