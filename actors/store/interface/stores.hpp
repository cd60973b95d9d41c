#pragma once
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/shards.hpp"
#include "policies/text/error.hpp"
#include <functional>
#include <map>
#include <optional>

namespace troupe::actors::shards {

/// Handles to the member of each shard that serves this host, which may be a remote one. The directory keeps them
/// current. Must be part of an actor's state.
class stores {
public:
  using callback = std::function<void(std::uint32_t shard)>;

  /// Call this once, before `follow`. `on_change` runs after a member has appeared, was replaced or was lost.
  void bind(const dependencies& needs, callback on_change = {});
  /// Starts to track the shards of `map` that are not tracked yet.
  void follow(const shard_map& map);

  /// Null while there is none.
  [[nodiscard]] store::store_actor find(std::uint32_t shard) const;

private:
  std::optional<dependencies> needs_;
  callback on_change_;
  std::map<std::uint32_t, store::store_actor> known_;
};

/// Where shard 0 keeps the map.
[[nodiscard]] store::mvcc::range_request map_range();
struct stored_map {
  shard_map map;
  store::mvcc::revision revision = 0; ///< Of the map's key, or 0 if the key does not exist.
};
/// Decodes the response to `map_range`. A missing key gives the default map.
[[nodiscard]] error_or<stored_map> stored_map_in(const store::mvcc::range_response& found);
/// Writes the map if its key was last modified at revision `expected`.
[[nodiscard]] store::mvcc::txn_request map_update(const shard_map& next, store::mvcc::revision expected);

} // namespace troupe::actors::shards
