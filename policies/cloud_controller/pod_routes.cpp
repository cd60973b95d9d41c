#include "policies/cloud_controller/pod_routes.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/text/address_span.hpp"
#include <map>

namespace troupe::policies::cloud {

std::optional<json::object> route_of(corev1::node node) {
  auto pods = node.spec().pod_cidr(), id = node.spec().provider_id();
  if (pods.empty() || id.empty()) return std::nullopt;
  return json::object{{"destination", pods}, {"node", node.name()}, {"providerID", id}};
}

std::vector<route_step> plan_routes(const api::object_table& nodes, const json::array& listed,
                                    std::string_view cluster_cidr) {
  const auto cluster = services::parse_span(services::primary_item(cluster_cidr));
  auto is_of_pods = [&](std::string_view destination) {
    auto span = services::parse_span(destination);
    return cluster && span && cluster->contains(span->first) && cluster->contains(span->last);
  };
  std::map<std::string, route_step, std::less<>> wanted;
  for (auto& node : nodes)
    if (auto route = route_of(*node); route && is_of_pods(api::string_at(*route, {"destination"})))
      wanted.try_emplace(std::string(api::string_at(*route, {"destination"})),
                         route_step{operation::create_route, *route, std::string(node->name())});
  std::vector<route_step> out;
  for (auto& route : listed) {
    auto destination = api::string_at(route, {"destination"});
    if (!is_of_pods(destination)) continue;
    auto found = wanted.find(destination);
    if (found != wanted.end() &&
        api::string_at(route, {"providerID"}) == api::string_at(found->second.request, {"providerID"}))
      found->second.operation = {};
    else
      out.push_back({operation::delete_route,
                     {{"destination", destination}, {"providerID", api::string_at(route, {"providerID"})}},
                     {}});
  }
  for (auto& [destination, step] : wanted)
    out.push_back(std::move(step));
  return out;
}

std::optional<json::object> network_patch(corev1::node node, bool routed, api::time_point now) {
  const std::string_view status = routed ? "False" : "True";
  if (api::find_condition(node.status().conditions(), "NetworkUnavailable").status() == status) return std::nullopt;
  json::object out;
  const auto condition = corev1::node_editor(out).status().add_to_conditions();
  condition.set_type("NetworkUnavailable").set_status(status).set_reason(routed ? "RouteCreated" : "NoRouteCreated");
  condition.set_message(routed ? "RouteController created a route" : "RouteController failed to create a route");
  condition.set_last_heartbeat_time(now).set_last_transition_time(now);
  return out;
}

} // namespace troupe::policies::cloud
