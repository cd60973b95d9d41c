#pragma once
#include "actors/apiserver/worker.hpp"
#include "actors/framework/directory/dependencies.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/interface/stores.hpp"
#include "policies/api/resource.hpp"

namespace troupe::actors::apiserver {

/// Finds the shard of the store that holds a type. A handle is null while this process has no member of the shard.
class store_client {
public:
  store_client(const worker_env& env, const dependencies& needs) : env_(env) {
    members_.bind(needs);
    members_.follow(shards::shard_map{});
    needs.subscribe(roles::shard_manager);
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

  [[nodiscard]] auto range(store::store_actor from, store::mvcc::range_request request) const {
    return store::client(env_.core(), std::move(from), env_.config().read_timeout).range(std::move(request));
  }
  [[nodiscard]] auto txn(store::store_actor to, store::mvcc::txn_request request) const {
    return store::client(env_.core(), std::move(to), env_.config().store_timeout).txn(std::move(request));
  }

private:
  const worker_env& env_;
  shards::stores members_;
  shared<shards::shard_map> map_;
};

} // namespace troupe::actors::apiserver
