#pragma once
#include "actors/framework/settings/component.hpp"
#include "actors/store/member/shard_files.hpp"

namespace troupe::actors::store {

struct etcd_options {
  std::string listen; ///< HOST:PORT. If empty, the etcd API is not served.
};

struct store_parts {
  std::shared_ptr<shard_files> files; ///< Shard 0, opened
  store_config config;
};

void declare_settings(settings::table& table);

/// A host that has only the API server gets the shard manager, but no member.
[[nodiscard]] child_list make_children(const process_config& host, const environment_ptr& env,
                                       const directory::directory_actor& directory, const store_parts& parts);

} // namespace troupe::actors::store
