#include "policies/cloud_controller/pod_routes.hpp"
#include "policies/cloud_controller/instance.hpp"
#include "policies/framework/controller/condition.hpp"
#include "policies/text/address_span.hpp"
#include <map>

namespace troupe::policies::cloud {

std::optional<json::object> route_of(const api::object& node) {
  auto pods = api::string_at(node.spec(), {"podCIDR"}), id = api::string_at(node.spec(), {"providerID"});
  if (pods.empty() || id.empty()) return std::nullopt;
  return json::object{{"destination", pods}, {"node", node.name()}, {"providerID", id}};
}

std::vector<route_step> plan_routes(const api::object_table& nodes, const json::array& listed,
                                    std::string_view cluster_cidr) {
  const auto cluster = services::parse_span(cluster_cidr);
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

std::optional<json::object> network_patch(const api::object& node, bool routed, api::time_point now) {
  const std::string_view status = routed ? "False" : "True";
  auto* present = controllers::condition(node.status(), "NetworkUnavailable");
  if (present && api::string_at(*present, {"status"}) == status) return std::nullopt;
  json::array conditions;
  conditions.push_back(
      json::object{{"type", "NetworkUnavailable"},
                   {"status", status},
                   {"reason", routed ? "RouteCreated" : "NoRouteCreated"},
                   {"message", routed ? "RouteController created a route" : "RouteController failed to create a route"},
                   {"lastHeartbeatTime", api::format_time(now)},
                   {"lastTransitionTime", api::format_time(now)}});
  json::object out;
  api::set_at(out, {"status", "conditions"}, std::move(conditions));
  return out;
}

} // namespace troupe::policies::cloud
