#include "actors/store/etcd/responses.hpp"
#include "actors/store/etcd/keyspace.hpp"
#include "actors/store/interface/error.hpp"
#include <algorithm>
#include <caf/sec.hpp>

namespace troupe::actors::etcd {

void stamp(const identity& who, mvcc::revision at, pb::ResponseHeader& out) {
  out.set_cluster_id(who.cluster_id);
  out.set_member_id(who.member_id);
  out.set_raft_term(who.term);
  out.set_revision(at);
}

void fill(const keyspace& in, const mvcc::key_value& kv, pb::KeyValue& out, bool with_value) {
  auto key = in.outside(kv.key);
  out.set_key(key.data(), key.size());
  out.set_create_revision(kv.create_revision);
  out.set_mod_revision(kv.mod_revision);
  out.set_version(kv.version);
  out.set_lease(kv.lease);
  if (with_value && kv.value) out.set_value(*kv.value);
}

void fill(const keyspace& in, const mvcc::event& e, pb::Event& out) {
  out.set_type(e.type == mvcc::event_type::put ? pb::Event::PUT : pb::Event::DELETE);
  fill(in, *e.kv, *out.mutable_kv());
  if (e.prev_kv) fill(in, *e.prev_kv, *out.mutable_prev_kv());
}

void fill(const keyspace& in, const pb::RangeRequest& asked, const mvcc::range_response& r, pb::RangeResponse& out) {
  auto chosen = select(asked, r);
  out.mutable_header()->set_revision(r.header_revision);
  out.set_count(r.count);
  out.set_more(chosen.more);
  out.mutable_kvs()->Reserve(static_cast<int>(chosen.kvs.size()));
  for (auto& kv : chosen.kvs) fill(in, *kv, *out.add_kvs(), !asked.keys_only());
}

void fill(const keyspace& in, const mvcc::put_response& r, mvcc::revision at, pb::PutResponse& out) {
  out.mutable_header()->set_revision(at);
  if (r.prev_kv) fill(in, *r.prev_kv, *out.mutable_prev_kv());
}

void fill(const keyspace& in, const mvcc::delete_range_response& r, mvcc::revision at,
          pb::DeleteRangeResponse& out) {
  out.mutable_header()->set_revision(at);
  out.set_deleted(r.deleted);
  for (auto& kv : r.prev_kvs) fill(in, *kv, *out.add_prev_kvs());
}

void fill(const keyspace& in, const pb::TxnRequest& asked, const mvcc::txn_response& r, pb::TxnResponse& out) {
  auto at = r.header_revision;
  out.mutable_header()->set_revision(at);
  out.set_succeeded(r.succeeded);
  auto& branch = r.succeeded ? asked.success() : asked.failure();
  auto count = std::min(static_cast<std::size_t>(branch.size()), r.responses.size());
  for (std::size_t i = 0; i < count; ++i) {
    auto& question = branch.Get(static_cast<int>(i));
    auto& answer = *out.add_responses();
    if (auto* range = std::get_if<mvcc::range_response>(&r.responses[i]))
      fill(in, question.request_range(), *range, *answer.mutable_response_range());
    else if (auto* put = std::get_if<mvcc::put_response>(&r.responses[i]))
      fill(in, *put, at, *answer.mutable_response_put());
    else if (auto* removal = std::get_if<mvcc::delete_range_response>(&r.responses[i]))
      fill(in, *removal, at, *answer.mutable_response_delete_range());
    else
      fill(in, question.request_txn(), *std::get<3>(r.responses[i]), *answer.mutable_response_txn());
  }
}

std::vector<net::etcd::pb::WatchResponse> fragments(net::etcd::pb::WatchResponse whole, std::size_t bytes_max) {
  constexpr std::size_t event_overhead_bytes = 6; // Its tag and length.
  std::vector<net::etcd::pb::WatchResponse> out;
  if (whole.events_size() < 2 || whole.ByteSizeLong() < bytes_max) {
    out.push_back(std::move(whole));
    return out;
  }
  google::protobuf::RepeatedPtrField<net::etcd::pb::Event> events;
  events.Swap(whole.mutable_events());
  whole.set_fragment(true);
  auto empty_bytes = whole.ByteSizeLong();
  auto bytes = bytes_max; // Full, so that the first event opens the first piece.
  for (auto& e : events) {
    auto more = e.ByteSizeLong() + event_overhead_bytes;
    if (bytes + more >= bytes_max) {
      out.push_back(whole);
      bytes = empty_bytes;
    }
    bytes += more;
    out.back().add_events()->Swap(&e);
  }
  out.back().set_fragment(false);
  return out;
}

using net::etcd::code;
using net::etcd::status;

status to_status(storage::mvcc::errc reason) {
  using storage::mvcc::errc;
  switch (reason) {
    case errc::compacted: return {code::out_of_range, "etcdserver: mvcc: required revision has been compacted"};
    case errc::future_revision: return {code::out_of_range, "etcdserver: mvcc: required revision is a future revision"};
    case errc::empty_key: return {code::invalid_argument, "etcdserver: key is not provided"};
    case errc::duplicate_key: return {code::invalid_argument, "etcdserver: duplicate key given in txn request"};
    case errc::too_many_operations: return {code::invalid_argument, "etcdserver: too many operations in txn request"};
    case errc::key_not_found: return {code::invalid_argument, "etcdserver: key not found"};
    case errc::lease_not_found: return {code::not_found, "etcdserver: requested lease not found"};
    case errc::lease_exists: return {code::failed_precondition, "etcdserver: lease already exists"};
    case errc::invalid_lease: return {code::out_of_range, "etcdserver: too large lease TTL"};
    case errc::value_provided: return {code::invalid_argument, "etcdserver: value is provided"};
    case errc::lease_provided: return {code::invalid_argument, "etcdserver: lease is provided"};
    case errc::bad_encoding: return {code::internal, "etcdserver: corrupt cluster"};
    case errc::moved: return {code::failed_precondition, "etcdserver: the key is being moved to another shard"};
    case errc::not_fenced:
    case errc::bad_import: return {code::invalid_argument, "etcdserver: the keys cannot be imported into this shard"};
    case errc::storage: return {code::data_loss, "etcdserver: corrupt cluster"};
  }
  return {code::unknown, "etcdserver: unknown error"};
}

status request_too_large() { return {code::invalid_argument, "etcdserver: request is too large"}; }
status no_space() { return {code::resource_exhausted, "etcdserver: mvcc: database space exceeded"}; }
status alarms_raise_themselves() {
  return {code::unimplemented, "etcdserver: alarms are raised and cleared automatically"};
}
status not_leader() { return {code::failed_precondition, "etcdserver: not leader"}; }
status bad_transferee() { return {code::failed_precondition, "etcdserver: bad leader transferee"}; }
status transfer_too_slow() {
  return {code::unknown, "etcdserver: request timed out, leader transfer took too long"};
}
status server_stopped() { return {code::unavailable, "etcdserver: server stopped"}; }

status to_status(const caf::error& e) {
  if (auto reason = store::reason_of(e)) return to_status(*reason);
  switch (code_of(e)) {
    case errc::did_not_happen: return {code::unavailable, "etcdserver: leader changed"};
    case errc::overloaded: return {code::resource_exhausted, "etcdserver: too many requests"};
    case errc::invalid_argument: return request_too_large(); // The one refusal without a reason of the state.
    // The member has waited for a leader in vain. Clients try another endpoint only after `unavailable`.
    case errc::not_leader:
    case errc::unavailable: return {code::unavailable, "etcdserver: no leader"};
    case errc::storage_failed: return {code::unavailable, "etcdserver: server stopped"};
    default: break;
  }
  if (e == caf::sec::request_timeout || code_of(e) == errc::may_have_happened)
    return {code::unavailable, "etcdserver: request timed out"};
  return server_stopped();
}

} // namespace troupe::actors::etcd
