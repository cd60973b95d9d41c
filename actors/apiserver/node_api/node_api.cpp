#include "actors/apiserver/node_api/node_api.hpp"
#include "actors/apiserver/node_api/proxies.hpp"
#include "policies/proxy/interface/peer.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include <algorithm>
#include <array>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>

namespace troupe::actors::node_api {

namespace {

sight sight_of(const api::group_resource& type) {
  if (!type.group.empty()) return sight::everything;
  if (type.resource == "pods") return sight::own_pods;
  constexpr std::string_view used[] = {"secrets", "configmaps", "persistentvolumeclaims", "persistentvolumes"};
  return std::ranges::find(used, type.resource) == std::end(used) ? sight::everything : sight::by_reference;
}

} // namespace

const std::vector<api::group_resource>& worker_types() {
  static const std::vector<api::group_resource> all{{"", "pods"},
                                                    {"", "secrets"},
                                                    {"", "configmaps"},
                                                    {"", "persistentvolumeclaims"},
                                                    {"", "persistentvolumes"},
                                                    {"", "services"},
                                                    {"", "nodes"},
                                                    {"", "namespaces"},
                                                    {"discovery.k8s.io", "endpointslices"},
                                                    policies::network_policy::policies_type,
                                                    policies::network_policy::peers_type,
                                                    policies::ingress::served_type};
  return all;
}

role_players make_node_api(caf::actor_system& system, const directory::directory_actor& directory,
                           const std::string& node, const node_api_config& config) {
  role_players out;
  auto add = [&](std::string role, const auto& player) {
    out.emplace_back(std::move(role), caf::actor_cast<caf::strong_actor_ptr>(player));
  };
  add("apiserver", system.spawn(api_proxy, node, config, directory));
  for (auto& type : worker_types())
    add("watch_cache/" + type.text(),
        system.spawn(cache_proxy, filtered_cache_config{type, sight_of(type), node, config}, directory));
  return out;
}

} // namespace troupe::actors::node_api
