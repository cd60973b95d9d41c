#pragma once
#include <set>
#include <string>
#include <string_view>

/// Which values of the store are encrypted. It is a part of the map of shards: who reads and writes objects follows
/// that one, and programs that know no encryption refuse it instead of writing what others must not read.
namespace troupe::policies::cluster {

struct shard_map;

struct encryption {
  std::string key;             ///< id of the one that values are written with; empty: they are written as they are
  std::set<std::string> types; ///< whose values are encrypted, by `group_resource::text()`
  bool needs_keyring = false;  ///< Some values have a key that does not derive from the CA key.
  bool operator==(const encryption&) const = default;
};

/// The id of the key for new values of a type; empty: they are not encrypted.
[[nodiscard]] std::string_view key_for(const shard_map& map, std::string_view type);

/// From now on values of these types are written with that key.
[[nodiscard]] shard_map with_encryption(shard_map map, std::string key, std::set<std::string> types,
                                        bool key_needs_keyring = false);
/// New values are written as they are.
[[nodiscard]] shard_map with_plain_values(shard_map map);
/// No value is encrypted any more: programs without encryption can read all.
[[nodiscard]] shard_map without_encryption(shard_map map);

} // namespace troupe::policies::cluster
