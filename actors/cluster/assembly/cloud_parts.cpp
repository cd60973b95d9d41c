#include "actors/cluster/assembly/cloud_parts.hpp"
#include "actors/cloud_controller/controller.hpp"
#include "actors/cloud_controller/load_balancer/provider.hpp"
#include "actors/cloud_controller/load_balancer/speaker.hpp"
#include "actors/cloud_controller/remote_provider.hpp"
#include "policies/cloud_controller/instance.hpp"
#include <spdlog/spdlog.h>

namespace troupe::actors::cluster {

std::vector<supervisor::child_spec> cloud_controllers(const cluster_config& config, const environment_ptr& env,
                                                      const directory::directory_actor& directory) {
  if (!config.cloud.pool.empty() && config.cloud.provider != policies::cloud::builtin_provider)
    spdlog::warn("cloud: pool_unused why=\"--load-balancer-pool is for --cloud-provider builtin\"");
  supervisor::child_spec provider{.name = cloud::provider_role};
  if (auto url = policies::cloud::parse_provider_url(config.cloud.provider)) {
    const cloud::remote_config remote{*url, config.cloud.ca_file, config.cloud.token_file};
    provider.make = [=](auto* parent) { return cloud::spawn_remote_provider(*parent, directory, remote); };
  } else if (config.cloud.provider == policies::cloud::builtin_provider &&
             !disables_for_cluster(config, component::load_balancer)) {
    const auto pool =
        policies::load_balancer::parse_pool(config.cloud.pool).value_or(policies::load_balancer::address_pool{});
    provider.make = [=](auto* parent) { return caf::actor(parent->spawn(load_balancer::provider, directory, pool)); };
  } else {
    return {};
  }
  const cloud::controller_config c{.cluster_id = config.cluster_id, .cluster_cidr = config.cluster_cidr};
  return {provider, supervisor::child_of("controller/cloud", cloud::controller, env, directory, c)};
}

supervisor::child_spec address_speaker(const cluster_config& config, const directory::directory_actor& directory) {
  const load_balancer::speaker_config c{config.cluster_id, config.node_name,
                                        load_balancer::real_presence(config.node_ip)};
  return supervisor::child_of("speaker", load_balancer::speaker, directory, c);
}

std::vector<std::string> cloud_taints(const cluster_config& config) {
  auto& provider = config.cloud.provider;
  if (provider == policies::cloud::builtin_provider || provider == policies::cloud::no_provider) return {};
  return {std::string(policies::cloud::uninitialized_taint) + "=true:NoSchedule"};
}

} // namespace troupe::actors::cluster
