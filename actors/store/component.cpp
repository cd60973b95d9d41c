#include "actors/store/component.hpp"
#include "actors/framework/directory/client.hpp"
#include "actors/framework/settings/table.hpp"
#include "actors/store/interface/client.hpp"
#include "actors/store/member/autopilot.hpp"
#include "actors/store/shards/mover.hpp"
#include "actors/store/shards/shards.hpp"
#include <caf/send.hpp>

namespace troupe::actors::store {

void declare_settings(settings::table& table) {
  table.section(settings::help_group::ports, settings::scope::host);
  table
      .add("etcd-listen", "ADDRESS", &table.edit<etcd_options>().listen,
           "HOST:PORT to serve the etcd API on (default: disabled)")
      .bound_to(policies::cluster::trusted_components);
}

child_list make_children(const process_config& host, const environment_ptr& env,
                         const directory::directory_actor& directory, const store_parts& parts) {
  using supervisor::child_of;
  auto shard_config = host.options.get<shards::shards_config>();
  shard_config.store = parts.config;
  shard_config.store.node_name = host.node_name;
  shard_config.replicas = parts.replicas;
  shard_config.has_store = host.runs(policies::cluster::component::store);
  const auto manager = child_of("shards", shards::shards, env, directory, shard_config);
  if (!shard_config.has_store) return {manager};

  const replica_settings replica{parts.replicas, shard_config.store, host.options.get<autopilot_settings>()};
  supervisor::child_spec first_shard{.name = "replica_manager"};
  first_shard.make = [=](caf::event_based_actor* parent) {
    return spawn_replica_manager(*parent, env, directory, replica);
  };
  // Only a new process can recover from a failed write.
  first_shard.restart = {
      .rule = policies::supervision::restart_rule::on_failure, .failures_max = 1, .survives_exceptions = true};
  return {first_shard, manager, child_of("mover", shards::mover, directory, host.options.get<shards::mover_config>())};
}

} // namespace troupe::actors::store
