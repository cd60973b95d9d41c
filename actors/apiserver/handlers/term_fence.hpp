#pragma once
#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/operation.hpp"
#include "actors/apiserver/store_client.hpp"

namespace troupe::actors::apiserver {

/// Makes the store reject the writes of an elected component whose term has ended. Each shard has a term key for each
/// election Lease, which is rewritten after a term ends. A write requires the revision that the key had before its term
/// was last found to be current.
class term_fence {
public:
  term_fence(worker_env& env, const store_client& stores, cache_client& caches)
      : env_(env), stores_(stores), caches_(caches) {}

  /// The condition for a write of `term` to `shard`, or nothing if `verify` must run first.
  [[nodiscard]] std::optional<store::mvcc::compare> condition(std::string_view term, std::uint32_t shard) const;
  /// Throws unless the operation's term is current.
  task<> verify(const operation& op, std::uint32_t shard);
  /// Forgets a condition that the store has found to be false.
  void revoke(const store::mvcc::compare& failed);

  /// Whether a write replaces, releases or deletes an election Lease.
  [[nodiscard]] static bool changes_term(const operation& op, const write_intent& intent);
  /// The write that invalidates all conditions for a Lease in one shard.
  [[nodiscard]] static store::mvcc::put_request invalidation(std::string_view lease, std::uint32_t shard);
  /// Throws `invariant_violation` unless a transaction for `shard` has the condition of the operation's term, if there
  /// is one. `intent` is the transaction's main write, or null if it has only a side write.
  static void check(const store::mvcc::txn_request& txn, const operation& op, const write_intent* intent,
                    std::uint32_t shard);
  /// Invalidates the conditions in all shards. The reply's warnings are the types whose shard did not respond.
  task<reply> fence_shards(const std::string& lease);
  /// Whether the operation is a new leader's request for `fence_shards`.
  [[nodiscard]] static bool is_requested(const operation& op);

private:
  struct permit {
    std::string term;
    std::int64_t revision = 0;
    std::int64_t map_changes = 0; ///< After a change of the map, a type may be in a shard that was not fenced.
    std::chrono::steady_clock::time_point expires;
  };

  task<std::int64_t> ensure_key(std::string lease, std::uint32_t shard);
  task<> fence_shard(const std::string& lease, const shards::shard_map& map, std::uint32_t shard, reply& result);
  [[nodiscard]] store::store_actor member(std::uint32_t shard) const;
  [[nodiscard]] std::int64_t map_changes() const { return stores_.map() ? stores_.map()->changes : 0; }

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  std::map<std::string, permit> permits_; ///< By term key.
};

} // namespace troupe::actors::apiserver
