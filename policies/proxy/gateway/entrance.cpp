#include "policies/proxy/gateway/entrance.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/served_ports.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/proxy/interface/routes.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::gateway {

namespace {

std::int64_t node_port_of(const api::object_ptr& service, std::int64_t port) {
  if (service)
    for (auto& each : list_at(service->spec(), {"ports"}))
      if (api::int_at(each, {"port"}) == port && api::string_at(each, {"protocol"}, "TCP") == "TCP")
        return api::int_at(each, {"nodePort"});
  return 0;
}

json::array service_ports(const resolved_gateway& gateway) {
  std::set<std::int64_t> numbers;
  for (auto& listener : gateway.listeners)
    if (!listener.refused) numbers.insert(listener.port);
  json::array out;
  for (auto number : numbers) {
    json::object port{
        {"name", "tcp-" + std::to_string(number)}, {"protocol", "TCP"}, {"port", number}, {"targetPort", number}};
    if (auto present = node_port_of(gateway.service, number)) port["nodePort"] = present;
    out.push_back(std::move(port));
  }
  return out;
}

} // namespace

api::object_key service_key(const api::object& gateway) {
  auto name = "gateway-" + std::string(gateway.name());
  if (name.size() > 63 || name.find('.') != name.npos) {
    const auto hash = api::fnv1a(name);
    std::ranges::replace(name, '.', '-');
    name = fmt::format("{}-{:08x}", name.substr(0, 54), hash);
  }
  return {std::string(gateway.ns()), std::move(name)};
}

json::object wanted_service(const resolved_gateway& gateway) {
  auto& owner = *gateway.object;
  json::object out{{"apiVersion", "v1"}, {"kind", "Service"}};
  if (gateway.service) {
    out = controllers::editable(*gateway.service);
  } else {
    json::array owners;
    owners.push_back(json::object{{"apiVersion", owner.api_version()},
                                  {"kind", "Gateway"},
                                  {"name", owner.name()},
                                  {"uid", owner.uid()},
                                  {"controller", true}});
    out["metadata"] =
        json::object{{"name", service_key(owner).name}, {"namespace", owner.ns()}, {"ownerReferences", owners}};
  }
  for (std::string_view member : {"labels", "annotations"})
    if (auto* given = api::object_at(owner.spec(), {"infrastructure", member}))
      for (auto& each : *given)
        api::ensure_object(out, {"metadata", member})[each.key()] = each.value();
  auto& labels = api::ensure_object(out, {"metadata", "labels"});
  labels[services::node_proxy_label] = "true";
  if (owner.name().size() <= 63) labels["gateway.networking.k8s.io/gateway-name"] = owner.name();
  auto& spec = api::ensure_object(out, {"spec"});
  spec["ports"] = service_ports(gateway);
  if (api::string_at(spec, {"type"}) == "NodePort") return out; // Its owner wants no load balancer.
  spec["type"] = "LoadBalancer";
  spec["allocateLoadBalancerNodePorts"] = true;
  spec.erase("loadBalancerIP");
  for (auto& address : list_at(owner.spec(), {"addresses"}))
    if (auto text = api::string_at(address, {"value"}); services::parse_any_ip(text))
      spec.emplace("loadBalancerIP", text);
  return out;
}

std::int64_t proxy_port(const resolved_gateway& gateway, const resolved_listener& listener) {
  if (gateway.refused || listener.refused || listener.lacks_certificate) return 0;
  return node_port_of(gateway.service, listener.port);
}

bool balancer_lacks(const resolved_gateway& gateway, std::int64_t port) {
  return gateway.service && std::ranges::any_of(services::ingress_of(*gateway.service), [&](auto& entry) {
           return !services::served_ports(entry).contains("TCP", port);
         });
}

bool awaits_balancer(const resolved_gateway& gateway, api::time_point now) {
  auto& service = gateway.service;
  if (!service || !services::is_balanced(*service) || !services::ingress_of(*service).empty()) return false;
  auto made = api::parse_time(api::string_at(service->metadata(), {"creationTimestamp"}));
  return made && now < *made + std::chrono::seconds(3);
}

json::array addresses_of(const resolved_gateway& gateway, api::time_point now) {
  json::array out;
  if (!gateway.service || gateway.refused || awaits_balancer(gateway, now)) return out;
  auto add = [&](std::string_view type, std::string_view value) {
    if (!value.empty() && out.size() < 16) out.push_back(json::object{{"type", type}, {"value", value}});
  };
  for (auto& entry : services::ingress_of(*gateway.service)) {
    add("IPAddress", api::string_at(entry, {"ip"}));
    add("Hostname", api::string_at(entry, {"hostname"}));
  }
  if (out.empty()) add("IPAddress", api::string_at(gateway.service->spec(), {"clusterIP"}));
  return out;
}

} // namespace troupe::policies::gateway
