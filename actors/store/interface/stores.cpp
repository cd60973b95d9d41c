#include "actors/store/interface/stores.hpp"
#include <caf/actor_cast.hpp>
#include <charconv>
#include <optional>

namespace troupe::actors::shards {

namespace {

constexpr std::string_view prefix = "store/";

std::optional<std::uint32_t> shard_in(std::string_view role) {
  if (!role.starts_with(prefix)) return std::nullopt;
  role.remove_prefix(prefix.size());
  std::uint32_t id = 0;
  auto end = role.data() + role.size();
  if (role.empty() || std::from_chars(role.data(), end, id) != std::from_chars_result{end, {}}) return std::nullopt;
  return id;
}

} // namespace

std::string store_role(std::uint32_t shard) { return std::string(prefix) + std::to_string(shard); }

void stores::bind(const dependencies& needs, callback on_change) {
  needs_.emplace(needs);
  on_change_ = std::move(on_change);
}

void stores::follow(const shard_map& map) {
  if (!needs_) return;
  for (const auto& role : unknown_roles(map))
    needs_->watch(role, [this, role](const caf::strong_actor_ptr& member) {
      changed(role, member);
      if (const auto shard = shard_in(role); shard && on_change_) on_change_(*shard);
    });
}

std::vector<std::string> stores::unknown_roles(const shard_map& map) {
  std::vector<std::string> out;
  for (auto& s : map.shards)
    if (known_.try_emplace(s.id).second) out.push_back(store_role(s.id));
  return out;
}

bool stores::changed(std::string_view role, const caf::strong_actor_ptr& player) {
  auto id = shard_in(role);
  if (!id) return false;
  known_[*id] = caf::actor_cast<store::store_actor>(player);
  return true;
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

tl::expected<stored_map, std::string> stored_map_in(const store::mvcc::range_response& found) {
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
