#include "policies/store/interface/encryption.hpp"
#include "policies/store/interface/shard_map.hpp"

namespace troupe::policies::cluster {

namespace {

shard_map with(shard_map map, std::optional<encryption> wanted) {
  if (map.encrypted == wanted) return map;
  map.encrypted = std::move(wanted);
  ++map.changes;
  return map;
}

} // namespace

std::string_view key_for(const shard_map& map, std::string_view type) {
  if (!map.encrypted || !map.encrypted->types.contains(std::string(type))) return {};
  return map.encrypted->key;
}

shard_map with_encryption(shard_map map, std::string key, std::set<std::string> types, bool key_needs_keyring) {
  const bool needs_keyring = key_needs_keyring || (map.encrypted && map.encrypted->needs_keyring);
  return with(std::move(map), encryption{std::move(key), std::move(types), needs_keyring});
}

shard_map with_plain_values(shard_map map) {
  if (!map.encrypted) return map;
  auto types = map.encrypted->types;
  return with_encryption(std::move(map), {}, std::move(types));
}

shard_map without_encryption(shard_map map) { return with(std::move(map), std::nullopt); }

} // namespace troupe::policies::cluster
