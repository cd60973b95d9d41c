#include "actors/store/interface/stores.hpp"

namespace troupe::actors::shards {

void stores::bind(const dependencies& needs, callback on_change) {
  needs_.emplace(needs);
  on_change_ = std::move(on_change);
}

void stores::follow(const shard_map& map) {
  if (!needs_) return;
  for (const auto& shard : map.shards)
    if (const auto [entry, is_new] = known_.try_emplace(shard.id); is_new)
      needs_->bind(roles::store_shard(shard.id), entry->second, [this, id = shard.id] {
        if (on_change_) on_change_(id);
      });
}

store::store_actor stores::find(std::uint32_t shard) const {
  auto found = known_.find(shard);
  return found == known_.end() ? store::store_actor{} : found->second;
}

store::mvcc::range_request map_range() {
  store::mvcc::range_request range;
  range.keys = {std::string(policies::cluster::shard_map_key), {}};
  return range;
}

error_or<stored_map> stored_map_in(const store::mvcc::range_response& found) {
  if (found.kvs.empty()) return stored_map{};
  auto map = policies::cluster::decode_shard_map(*found.kvs.front()->value);
  if (!map) return tl::make_unexpected(std::move(map.error()));
  return stored_map{std::move(*map), found.kvs.front()->mod_revision};
}

store::mvcc::txn_request map_update(const shard_map& next, store::mvcc::revision expected) {
  namespace mvcc = store::mvcc;
  const auto keys = map_range().keys;
  mvcc::txn_request txn;
  txn.compares.push_back({keys, mvcc::compare_target::mod_revision, mvcc::compare_operator::equal, expected, {}});
  mvcc::put_request put;
  put.key = keys.key;
  put.value = mvcc::make_bytes(policies::cluster::encode(next));
  txn.success.emplace_back(std::move(put));
  return txn;
}

} // namespace troupe::actors::shards
