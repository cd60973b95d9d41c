#pragma once
#include "actors/framework/settings/component.hpp"
#include "actors/store/repair/replica_manager.hpp"

namespace troupe::actors::store {

struct etcd_options {
  std::string listen; ///< HOST:PORT. If empty, the etcd API is not served.
};

struct store_parts {
  replica_host replicas; ///< A new replica of shard 0 must have been created.
  store_config config;
};

void declare_settings(settings::table& table);

/// A host that has only the API server gets the shard manager, but no member.
[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory, const store_parts& parts);

} // namespace troupe::actors::store
