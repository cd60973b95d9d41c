#include "policies/proxy/gateway/reconciliation.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/gateway/entrance.hpp"
#include "policies/proxy/interface/routes.hpp"
#include <algorithm>

namespace troupe::policies::gateway {

namespace {

/// In alphabetical order, as the API asks.
constexpr std::string_view supported_features[] = {"GRPCRoute",
                                                   "GRPCRouteNamedRouteRule",
                                                   "Gateway",
                                                   "GatewayAddressEmpty",
                                                   "GatewayHTTPListenerIsolation",
                                                   "GatewayHTTPSListenerDetectMisdirectedRequests",
                                                   "GatewayInfrastructurePropagation",
                                                   "GatewayPort8080",
                                                   "GatewayStaticAddresses",
                                                   "HTTPRoute",
                                                   "HTTPRoute303RedirectStatusCode",
                                                   "HTTPRoute307RedirectStatusCode",
                                                   "HTTPRoute308RedirectStatusCode",
                                                   "HTTPRouteBackendProtocolH2C",
                                                   "HTTPRouteBackendProtocolWebSocket",
                                                   "HTTPRouteBackendRequestHeaderModification",
                                                   "HTTPRouteBackendTimeout",
                                                   "HTTPRouteCORS",
                                                   "HTTPRouteDestinationPortMatching",
                                                   "HTTPRouteHostRewrite",
                                                   "HTTPRouteMethodMatching",
                                                   "HTTPRouteNamedRouteRule",
                                                   "HTTPRouteParentRefPort",
                                                   "HTTPRoutePathRedirect",
                                                   "HTTPRoutePathRewrite",
                                                   "HTTPRoutePortRedirect",
                                                   "HTTPRouteQueryParamMatching",
                                                   "HTTPRouteRequestTimeout",
                                                   "HTTPRouteResponseHeaderModification",
                                                   "HTTPRouteSchemeRedirect",
                                                   "ReferenceGrant",
                                                   "TCPRoute",
                                                   "TLSRoute",
                                                   "TLSRouteModeTerminate"};

/// Makes the conditions that replace some earlier ones.
class condition_writer {
public:
  condition_writer(const api::object& about, const json::array& before, api::time_point now)
      : generation_(about.generation()), before_(before), now_(now) {}

  void set(std::string_view type, bool holds, std::string_view reason, std::string_view message) {
    const std::string_view status = holds ? "True" : "False";
    auto since = api::format_time(now_);
    for (auto& old : before_)
      if (api::string_at(old, {"type"}) == type && api::string_at(old, {"status"}) == status)
        since = std::string(api::string_at(old, {"lastTransitionTime"}, since));
    auto& added = out_.emplace_back(json::object()).get_object();
    added["type"] = type;
    added["status"] = status;
    added["reason"] = reason;
    added["message"] = message;
    added["observedGeneration"] = generation_;
    added["lastTransitionTime"] = since;
  }
  /// One that holds has its type as its reason.
  void set(std::string_view type, const objection& against, std::string_view message = "") {
    set(type, !against, against ? against.reason : type, against ? against.message : message);
  }
  /// Types with a domain are those of others.
  [[nodiscard]] json::array finish() {
    for (auto& old : before_)
      if (api::string_at(old, {"type"}).find('/') != std::string_view::npos) out_.push_back(old);
    return std::move(out_);
  }

private:
  std::int64_t generation_;
  const json::array& before_;
  api::time_point now_;
  json::array out_;
};

/// `status` has the members that are ours.
void write_status(const api::group_resource& type, const api::object& object, json::object status,
                  controllers::batch& to) {
  auto is_present = [&](auto& member) {
    auto* old = object.status().if_contains(member.key());
    return api::semantically_equal(old ? *old : json::value(), member.value());
  };
  if (std::all_of(status.begin(), status.end(), is_present)) return;
  auto body = controllers::editable(object);
  body["status"] = std::move(status);
  to.push_back(controllers::update(type, std::move(body), "status"));
}

json::object class_status(const api::object& own, api::time_point now) {
  condition_writer conditions(own, list_at(own.status(), {"conditions"}), now);
  objection refused;
  if (api::find(own.spec(), {"parametersRef"})) refused.raise("InvalidParameters", "parametersRef is not supported");
  conditions.set("Accepted", refused);
  json::array features;
  for (auto name : supported_features)
    features.emplace_back(json::object()).get_object()["name"] = name;
  return {{"conditions", conditions.finish()}, {"supportedFeatures", std::move(features)}};
}

objection why_not_served(const resolved_gateway& gateway, const resolved_listener& listener) {
  if (gateway.refused) return {"Invalid", gateway.refused.message};
  if (listener.refused) return {"Invalid", listener.refused.message};
  if (listener.lacks_certificate) return {"Invalid", listener.unresolved.message};
  if (proxy_port(gateway, listener) == 0) return {"Pending", "the Gateway's Service does not have its port yet"};
  if (balancer_lacks(gateway, listener.port))
    return {"Pending", "the load balancer does not serve this port; see the events of the Gateway's Service"};
  return {};
}

json::object listener_status(const resolution& resolved, const resolved_gateway& gateway,
                             const resolved_listener& listener, api::time_point now) {
  const json::array none, *before = &none;
  for (auto& old : list_at(gateway.object->status(), {"listeners"}))
    if (api::string_at(old, {"name"}) == listener.name) before = &list_at(old, {"conditions"});
  condition_writer conditions(*gateway.object, *before, now);
  conditions.set("Accepted", listener.refused);
  conditions.set("ResolvedRefs", listener.unresolved);
  conditions.set("Programmed", why_not_served(gateway, listener));
  auto& conflict = listener.conflict;
  conditions.set("Conflicted", bool(conflict), conflict ? conflict.reason : "NoConflicts", conflict.message);
  if (listener.overlaps)
    conditions.set("OverlappingTLSConfig", true, "OverlappingHostnames",
                   "another listener on this port has overlapping hostnames");
  json::array kinds;
  for (auto kind : listener.kinds)
    kinds.push_back(json::object{{"group", group}, {"kind", kind}});
  const std::int64_t attached =
      std::ranges::count_if(listener.routes, [&](auto& each) { return resolved.routes[each.first].has_valid_rule; });
  return {{"name", listener.name},
          {"supportedKinds", std::move(kinds)},
          {"attachedRoutes", attached},
          {"conditions", conditions.finish()}};
}

objection why_not_served(const resolved_gateway& gateway, const json::array& addresses, const std::string& service) {
  if (gateway.refused) return {"Invalid", gateway.refused.message};
  if (gateway.name_taken) return {"AddressNotAssigned", service + " is not owned by this Gateway"};
  if (addresses.empty()) return {"AddressNotAssigned", service + " has no address yet"};
  for (auto& wanted : list_at(gateway.object->spec(), {"addresses"})) {
    auto text = api::string_at(wanted, {"value"});
    auto is_it = [&](auto& each) { return api::string_at(each, {"value"}) == text; };
    if (!text.empty() && std::ranges::none_of(addresses, is_it))
      return {"AddressNotUsable", service + " does not have the address " + in_quotes(text) +
                                      "; it requests only the first address; see its events"};
  }
  if (std::ranges::all_of(gateway.listeners, [&](auto& each) { return bool(why_not_served(gateway, each)); }))
    return {"Invalid", "no listener can be served"};
  return {};
}

json::object gateway_status(const resolution& resolved, const resolved_gateway& gateway, api::time_point now) {
  auto& object = *gateway.object;
  condition_writer conditions(object, list_at(object.status(), {"conditions"}), now);
  auto invalid = std::ranges::find_if(gateway.listeners, [](auto& each) { return bool(each.refused); });
  const bool wants_sets = api::string_at(object.spec(), {"allowedListeners", "namespaces", "from"}, "None") != "None";
  if (!gateway.refused && invalid != gateway.listeners.end())
    conditions.set("Accepted", true, "ListenersNotValid",
                   "the listener " + in_quotes(invalid->name) + " is not accepted");
  else
    conditions.set("Accepted", gateway.refused, wants_sets ? "ListenerSets are not supported and are ignored" : "");
  auto addresses = addresses_of(gateway, now);
  const auto service = "the Service " + in_quotes(service_key(object).name);
  const bool inside = !addresses.empty() &&
                      api::string_at(addresses[0], {"value"}) == corev1::service(*gateway.service).spec().cluster_ip();
  conditions.set(
      "Programmed", why_not_served(gateway, addresses, service),
      inside ? "its address is reachable only from nodes and pods; external clients can use the node ports of " +
                   service + ", whose events explain why it has no load balancer address"
             : std::string());
  json::array listeners;
  std::set<std::string_view> names; // An entry is known by its name, and two with one would never come to rest.
  for (auto& each : gateway.listeners)
    if (names.insert(each.name).second) listeners.push_back(listener_status(resolved, gateway, each, now));
  return {
      {"addresses", std::move(addresses)}, {"conditions", conditions.finish()}, {"listeners", std::move(listeners)}};
}

json::object parent_status(const resolved_route& route, const json::object& ref, objection refused,
                           const json::array& before, api::time_point now) {
  condition_writer conditions(*route.object, before, now);
  if (!route.has_valid_rule) refused.raise("UnsupportedValue", route.complaint);
  conditions.set("Accepted", refused);
  conditions.set("ResolvedRefs", route.unresolved);
  if (!refused && !route.complaint.empty())
    conditions.set("PartiallyInvalid", true, "UnsupportedValue", "Dropped Rule " + route.complaint);
  return {{"parentRef", ref}, {"controllerName", controller_name}, {"conditions", conditions.finish()}};
}

/// Entries keep their places: two controllers that each put theirs last would write for ever.
json::array parent_statuses(const resolved_route& route, api::time_point now) {
  json::array out;
  auto left = route.parents;
  for (auto& old : list_at(route.object->status(), {"parents"})) {
    if (api::string_at(old, {"controllerName"}) != controller_name) {
      out.push_back(old);
      continue;
    }
    auto* ref = api::object_at(old, {"parentRef"});
    auto same = std::ranges::find_if(left, [&](auto& each) { return ref && text::equal_json(*ref, each.first); });
    if (same == left.end()) continue;
    out.push_back(parent_status(route, same->first, same->second, list_at(old, {"conditions"}), now));
    left.erase(same);
  }
  for (auto& [ref, refused] : left)
    out.push_back(parent_status(route, ref, refused, {}, now));
  return out;
}

/// A Gateway that is refused keeps its Service, and so its address, until it is mended.
void write_service(const resolved_gateway& gateway, controllers::batch& to) {
  if (gateway.refused || gateway.name_taken || gateway.object->deleting()) return;
  auto wanted = wanted_service(gateway);
  if (gateway.service && (gateway.service->deleting() || text::equal_json(wanted, gateway.service->body()))) return;
  to.push_back(gateway.service ? controllers::update(services_type, std::move(wanted))
                               : controllers::create(services_type, std::move(wanted)));
  to.back().exists_is_success = true;
  to.back().on_failure = controllers::event{gateway.object, true, "ServiceFailed", "the Service {name}: {error}"};
}

} // namespace

json::object own_class() {
  json::object out{{"apiVersion", std::string(group) + "/v1"}, {"kind", "GatewayClass"}};
  api::ensure_object(out, {"metadata"})["name"] = own_class_name;
  api::ensure_object(out, {"spec"})["controllerName"] = controller_name;
  return out;
}

controllers::batch reconcile(const resolution& resolved, api::time_point now) {
  controllers::batch out;
  for (auto& each : resolved.classes)
    write_status(classes_type, *each, class_status(*each, now), out);
  for (auto& [key, gateway] : resolved.gateways) {
    write_service(gateway, out);
    write_status(gateways_type, *gateway.object, gateway_status(resolved, gateway, now), out);
  }
  for (auto& service : resolved.abandoned)
    out.push_back(controllers::remove(services_type, *service));
  for (auto& route : resolved.routes) {
    json::object status;
    status["parents"] = parent_statuses(route, now);
    write_status(route.kind.type(), *route.object, std::move(status), out);
  }
  return out;
}

controllers::batch withdraw(resolver& with, const cluster_view& view, api::time_point now) {
  const api::object_table none;
  auto resolved = with.resolve([&](const api::group_resource& type) -> const api::object_table& {
    return type == classes_type ? none : view(type);
  });
  resolved.abandoned.clear();
  for (const auto& gateway : view(gateways_type)) {
    const auto service = view(services_type).find(service_key(*gateway));
    if (service && !service->deleting() && service->labels().contains(services::node_proxy_label))
      resolved.abandoned.push_back(service);
  }
  auto out = reconcile(resolved, now);
  const auto own = view(classes_type).find({"", std::string(own_class_name)});
  if (own && !own->deleting() && api::string_at(own->spec(), {"controllerName"}) == controller_name)
    out.push_back(controllers::remove(classes_type, *own));
  return out;
}

} // namespace troupe::policies::gateway
