#include "actors/apiserver/handlers/term_fence.hpp"
#include "actors/framework/base/error.hpp"
#include "policies/framework/election/term.hpp"
#include "policies/framework/invariant.hpp"
#include "policies/store/interface/shard_hosts.hpp"
#include <algorithm>

// A write that changes the term of a Lease, from any client, rewrites the term key of its shard in the same
// transaction, and those of the other shards afterwards. Writes of the former term then fail with 503. Comparing the
// Lease itself works only in its own shard, and every renewal would fail the writes in flight.
//
// Terms need no order, and a missing key satisfies no write. A new shard, a volatile shard that lost its data, a
// restore and a deleted Lease therefore need no special handling.
//
// Events are not fenced. They report what has already happened, and no controller acts on them. The host's recorder
// queues and retries them, so a fence would discard the record of a leader's last valid writes, which its successor
// does not repeat.

namespace troupe::actors::apiserver {

namespace {

namespace terms = policies::election;

const api::group_resource election_leases{"coordination.k8s.io", "leases"};

/// Limits the overlap with a successor that has not fenced a shard, such as one that runs an earlier release.
constexpr std::chrono::seconds permit_lifetime{10};

store::mvcc::compare term_key_at(const std::string& key, std::int64_t revision) {
  store::mvcc::compare out;
  out.keys.key = key;
  out.number = revision;
  return out;
}

} // namespace

std::optional<store::mvcc::compare> term_fence::condition(std::string_view term, std::uint32_t shard) const {
  const auto found = permits_.find(terms::term_key(terms::lease_of(term), shard));
  if (found == permits_.end()) return std::nullopt;
  const auto& [key, known] = *found;
  if (known.term != term || known.map_changes != map_changes() || env_.steady_now() >= known.expires)
    return std::nullopt;
  return term_key_at(key, known.revision);
}

void term_fence::revoke(const store::mvcc::compare& failed) {
  const auto found = permits_.find(failed.keys.key);
  if (found != permits_.end() && found->second.revision == failed.number) permits_.erase(found);
}

/// Reads the key before the Lease. A successor writes them in the opposite order, so one of the two shows it.
task<> term_fence::verify(const operation& op, std::uint32_t shard) {
  co_await caches_.start(election_leases);
  permit next;
  next.term = query(*op.what, terms::term_option);
  next.map_changes = map_changes();
  const api::object_key key{std::string(terms::lease_namespace), std::string(terms::lease_of(next.term))};
  if (!terms::elected_by(key)) throw status_error{api::bad_request(terms::term_option + " names no election Lease")};
  next.revision = co_await ensure_key(key.name, shard);
  const auto lease = co_await caches_.latest(election_leases, key);
  if (!lease || terms::term_of(lease->body()) != next.term)
    throw status_error{api::service_unavailable("the sender no longer holds the Lease " + key.text())};
  next.expires = env_.steady_now() + permit_lifetime;
  permits_[terms::term_key(key.name, shard)] = std::move(next);
}

/// Returns the revision of the term key. A condition must not accept a missing key, since a volatile shard can lose it.
task<std::int64_t> term_fence::ensure_key(std::string lease, std::uint32_t shard) {
  store::mvcc::range_request range;
  range.keys.key = terms::term_key(lease, shard);
  const auto to = member(shard);
  const auto found = co_await stores_.range(to, range);
  if (!found->kvs.empty()) co_return found->kvs.front()->mod_revision;
  store::mvcc::txn_request txn;
  txn.compares.push_back(term_key_at(range.keys.key, 0));
  txn.success.emplace_back(invalidation(lease, shard));
  txn.failure.emplace_back(std::move(range));
  const auto done = co_await stores_.txn(to, std::move(txn));
  if (done->succeeded) co_return done->header_revision;
  co_return std::get<store::mvcc::range_response>(done->responses.at(0)).kvs.at(0)->mod_revision;
}

bool term_fence::changes_term(const operation& op, const write_intent& intent) {
  if (op.type->storage != election_leases || !terms::elected_by(intent.key)) return false;
  return !intent.before || !intent.body || terms::term_of(intent.before->body()) != terms::term_of(*intent.body);
}

store::mvcc::put_request term_fence::invalidation(std::string_view lease, std::uint32_t shard) {
  store::mvcc::put_request out;
  out.key = terms::term_key(lease, shard);
  out.value = store::mvcc::make_bytes("{}");
  return out;
}

void term_fence::check(const store::mvcc::txn_request& txn, const operation& op, const write_intent* intent,
                       std::uint32_t shard) {
  if (const auto term = query(*op.what, terms::term_option); !term.empty()) {
    const auto key = terms::term_key(terms::lease_of(term), shard);
    const auto requires_key = [&key](const auto& condition) {
      return condition.keys.key == key && condition.number > 0;
    };
    invariant(std::ranges::any_of(txn.compares, requires_key), "a leader's write requires an existing term key");
  }
  if (!intent || !changes_term(op, *intent)) return;
  const auto rewrites_key = [key = terms::term_key(intent->key.name, shard)](const auto& write) {
    const auto* put = std::get_if<store::mvcc::put_request>(&write);
    return put && put->key == key;
  };
  invariant(std::ranges::any_of(txn.success, rewrites_key), "the write that ends a term also rewrites its term key");
}

bool term_fence::is_requested(const operation& op) {
  const auto& request = *op.what;
  if (!request.query.contains(terms::fence_option) || op.type->storage != election_leases) return false;
  const auto* elected = terms::elected_by({request.ns, request.name});
  return elected && elected->user == request.who.name;
}

task<reply> term_fence::fence_shards(const std::string& lease) {
  shards::shard_map map;
  try {
    // The former leader may have written to a shard that this worker's copy of the map lacks.
    const auto first = member(0);
    const auto range = shards::map_range();
    const auto found = co_await stores_.range(first, range);
    auto stored = shards::stored_map_in(*found);
    if (!stored) co_return failed(api::internal_error(stored.error().message()));
    map = std::move(stored->map);
  } catch (const request_error& error) {
    co_return failed(api::service_unavailable("cannot read the shard map: " + text_of(error.cause())));
  }
  reply result;
  if (map.shards.size() == 1) co_return result; // The write of the Lease has fenced its own shard.
  std::vector<task<>> writes;
  writes.reserve(map.shards.size());
  for (const auto& shard : map.shards)
    writes.push_back(fence_shard(lease, map, shard.id, result));
  co_await when_all(std::move(writes));
  co_return result;
}

task<> term_fence::fence_shard(const std::string& lease, const shards::shard_map& map, std::uint32_t shard,
                               reply& result) {
  store::mvcc::txn_request txn;
  txn.success.emplace_back(invalidation(lease, shard));
  try {
    const store::client target(env_.core(), member(shard), env_.config().read_timeout);
    co_await target.txn(std::move(txn));
  } catch (const request_error& error) {
    // Shard 0 has all types that the map does not list.
    if (shard == 0) result = failed(api::service_unavailable(text_of(error.cause())));
    for (const auto& [type, location] : map.types)
      if (location.shard == shard) result.warnings.push_back(type);
  }
}

store::store_actor term_fence::member(std::uint32_t shard) const {
  if (auto found = stores_.member(shard)) return found;
  throw request_error(make_error(errc::unavailable, policies::cluster::shard_problem(shard, "is not available")));
}

} // namespace troupe::actors::apiserver
