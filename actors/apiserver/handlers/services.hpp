#pragma once
#include "actors/apiserver/cache_client.hpp"
#include "actors/apiserver/handlers/write.hpp"
#include "actors/apiserver/store_client.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"

namespace troupe::actors::apiserver {

[[nodiscard]] inline bool is_service(const api::group_resource& type) {
  return type.group.empty() && type.resource == "services";
}

/// Allocates the cluster IPs and node ports of Services.
///
/// One worker handles all Service writes in order, and keeps a table of the allocations. Each allocation also writes
/// one shared key on the condition that it is unchanged. A worker with an outdated table therefore gets a conflict and
/// reloads the table. ServiceCIDRs are read only if the cluster's own CIDR cannot serve a write.
class address_allocator {
public:
  address_allocator(worker_env& env, const store_client& stores, cache_client& caches)
      : env_(env), stores_(stores), caches_(caches) {}

  /// Fills in the addresses of a Service if that needs no request.
  [[nodiscard]] bool try_allocate(write& x);
  /// Reloads the table and fills in the addresses of a Service, or throws.
  task<> allocate(write& x);
  /// Reserves the address of a new IPAddress that belongs to no Service, or throws.
  task<> reserve(write& x);
  /// Avoids a restart if other Services got different addresses while this one waited for a webhook.
  void confirm(write& x);
  void on_commit(const operation& op, const write_intent& intent, std::int64_t revision);
  /// Discards the table if the result of a Service write is unknown.
  void invalidate(const api::group_resource& type) {
    if (is_service(type)) table_.known = false;
  }

private:
  struct address_table {
    bool known = false; ///< If false, the next allocation reloads the table.
    policies::strategy::service_allocations held;
    std::int64_t revision = 0; ///< The revision of the shared key.
  };

  task<address_table> load();
  task<> load_type(api::group_resource type, address_table& table);

  worker_env& env_;
  const store_client& stores_;
  cache_client& caches_;
  address_table table_;
};

} // namespace troupe::actors::apiserver
