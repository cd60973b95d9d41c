#pragma once
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/api/resource.hpp"

namespace troupe::actors::apiserver {

/// Finds the shard of the store that holds a type. A handle is null while this process has no member of the shard.
class store_client {
public:
  explicit store_client(const dependencies& needs) {
    members_.bind(needs);
    members_.follow(shards::shard_map{});
    needs.subscribe(shards::shards_role);
  }

  void set_map(const shared<shards::shard_map>& map) {
    map_ = map;
    members_.follow(*map_);
  }
  /// Null until the map is known. Until then all requests go to shard 0, which rejects the types of other shards.
  [[nodiscard]] const shards::shard_map* map() const { return map_.pointer().get(); }
  [[nodiscard]] std::uint32_t shard_of(const api::group_resource& type) const {
    return map_ ? policies::cluster::shard_of(*map_, type.text()) : 0;
  }
  [[nodiscard]] store::store_actor of(const api::group_resource& type) const { return members_.find(shard_of(type)); }
  [[nodiscard]] store::store_actor member(std::uint32_t shard) const { return members_.find(shard); }
  [[nodiscard]] store::store_actor first() const { return members_.find(0); }

private:
  shards::stores members_;
  shared<shards::shard_map> map_;
};

} // namespace troupe::actors::apiserver
