#include "actors/cluster/assembly/controllers.hpp"
#include "actors/cloud_controller/component.hpp"
#include "actors/cluster/assembly/api_endpoints.hpp"
#include "actors/cluster/assembly/bootstrap.hpp"
#include "actors/controller_manager/component.hpp"
#include "actors/framework/api_client/client.hpp"
#include "actors/framework/election/election.hpp"
#include "actors/proxy/component.hpp"
#include "actors/scheduler/component.hpp"

namespace troupe::actors::cluster {

namespace {

using supervisor::child_of;
using supervisor::child_spec;

child_list controllers(const cluster_config& config, const environment_ptr& env,
                       const directory::directory_actor& directory, const reloadable<std::string>& authority_pem) {
  auto out = controller::make_children(config, env, directory, authority_pem);
  const api_endpoints_config endpoints{.node_id = config.node_id, .service = kubernetes_service(config)};
  out.push_back(child_of("api_endpoints", api_endpoints, directory, endpoints));
  if (config.minimal_controllers) return out;
  add_children(out, proxy::make_controllers(config, env, directory));
  add_children(out, cloud::make_controllers(config, env, directory));
  return out;
}

child_spec elect(component owner, election::children_factory children, const cluster_config& config,
                 const environment_ptr& env, const directory::directory_actor& directory) {
  std::string variant;
  for (const auto& child : children(directory))
    variant += child.name + ":" + child.variant + ",";
  const auto& info = policies::cluster::info_of(owner);
  election::election_config settings;
  settings.rules.lease = info.lease;
  settings.rules.identity = config.node_name;
  settings.who = apiserver::component(info.user);
  settings.node_id = config.node_id;
  settings.component = owner;
  settings.children = std::move(children);
  auto out = child_of("election/" + settings.rules.lease, election::election, env, directory, settings);
  out.variant = std::move(variant);
  if (owner != component::scheduler) out.variant += to_text(config.disabled | config.disabled_in_cluster);
  return out;
}

} // namespace

std::vector<child_spec> elected_components(const cluster_config& config, const host_parts& parts) {
  const auto& env = parts.node.env;
  const auto& directory = parts.node.directory;
  std::vector<child_spec> out;
  const bool has_cloud =
      config.runs(component::cloud_controller) && !cloud::make_children(config, env, directory).empty();
  const bool shares_lease = has_cloud && config.runs(component::controller_manager) && !config.cloud_has_lease;
  if (config.runs(component::controller_manager)) {
    const auto manager = [config, env, shares_lease, pem = parts.authority_pem](const auto& gate) {
      auto children = controllers(config, env, gate, pem);
      if (shares_lease) add_children(children, cloud::make_children(config, env, gate));
      return children;
    };
    out.push_back(elect(component::controller_manager, manager, config, env, directory));
  }
  if (has_cloud && !shares_lease) {
    const auto cloud = [config, env](const auto& gate) { return cloud::make_children(config, env, gate); };
    out.push_back(elect(component::cloud_controller, cloud, config, env, directory));
  }
  if (config.runs(component::scheduler)) {
    const auto schedule = [config, env](const auto& gate) { return scheduler::make_children(config, env, gate); };
    out.push_back(elect(component::scheduler, schedule, config, env, directory));
  }
  return out;
}

} // namespace troupe::actors::cluster
