#include "policies/cloud_controller/balancer.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/cloud_controller/instance.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cloud {

bool wants_balancer(corev1::service service, const provider_facts& provider) noexcept {
  auto wanted = service.spec().load_balancer_class().value_or("");
  return services::is_balanced(service) && !service.deleting() && (wanted.empty() || wanted == provider.balancer_class);
}

bool has_cleanup_finalizer(corev1::service service) noexcept {
  return service.metadata().finalizers().contains(cleanup_finalizer);
}

bool needs_cleanup(corev1::service service) noexcept {
  return has_cleanup_finalizer(service) && (service.deleting() || !services::is_balanced(service));
}

json::object finalizer_patch(const api::object& service, bool present) {
  json::array finalizers;
  for (const auto name : corev1::service(service).metadata().finalizers())
    if (name != cleanup_finalizer) finalizers.emplace_back(name);
  if (present) finalizers.emplace_back(cleanup_finalizer);
  auto out = patch_of(service.metadata());
  api::set_at(out, {"metadata", "finalizers"}, finalizers.empty() ? json::value() : json::value(finalizers));
  return out;
}

std::optional<json::object> balancer_node(corev1::node node) {
  auto excluded = node.labels().find("node.kubernetes.io/exclude-from-external-load-balancers").value_or("false");
  if (excluded != "false" || node.deleting() || has_taint(node, "ToBeDeletedByClusterAutoscaler")) return std::nullopt;
  const auto not_serving = node.annotations()[services::not_serving_annotation];
  if (not_serving == services::no_services) return std::nullopt;
  json::object out{{"name", node.name()},
                   {"providerID", node.spec().provider_id()},
                   {"address", internal_address(node)},
                   {"kubeletPort", node.status().daemon_endpoints().kubelet_endpoint().port()},
                   {"ready", api::is_node_ready(node)}};
  if (const auto second = services::secondary_address(node); !second.empty()) out["secondaryAddress"] = second;
  const auto external = node.status().addresses().find_if([](auto each) { return each.type() == "ExternalIP"; });
  if (!external.address().empty()) out["externalAddress"] = external.address();
  if (node.labels().contains("troupe.dev/hollow")) out["hollow"] = true;
  if (not_serving == services::no_gateways) out["noGateways"] = true;
  if (auto ports = services::ingress_ports_of(node); !ports.empty()) {
    auto& list = out["ingressPorts"].emplace_array();
    for (auto port : ports)
      list.push_back(std::int64_t{port});
  }
  return out;
}

json::array balancer_nodes(const api::object_table& nodes) {
  json::array out;
  for (auto& node : nodes)
    if (auto told = balancer_node(*node)) out.push_back(std::move(*told));
  return out;
}

void count_endpoints(json::array& nodes, const std::vector<api::object_ptr>& slices) {
  auto counts = services::ready_endpoints_by_node(slices);
  for (auto& node : nodes) {
    auto found = counts.find(api::string_at(node, {"name"}));
    node.as_object()["endpoints"] = found == counts.end() ? 0 : found->second;
  }
}

std::uint64_t spec_fingerprint(const api::object& service) {
  return schema::fingerprint(json::serialize(service.spec()) + json::serialize(service.annotations()));
}

json::object ensure_request(const api::object& service, json::array nodes) {
  auto version = schema::fingerprint(json::serialize(nodes), spec_fingerprint(service));
  json::object out{
      {"id", service.uid()}, {"version", fmt::format("{:016x}", version)}, {"revision", service.revision()}};
  out["service"] = service.body();
  api::erase_at(out, {"service", "metadata", "managedFields"});
  out["nodes"] = std::move(nodes);
  return out;
}

std::uint64_t status_fingerprint(const api::object& service) {
  return schema::fingerprint(json::serialize(services::ingress_of(service).document()) +
                             (services::is_announced(service) ? "+" : ""));
}

std::optional<json::object> status_patch(const api::object& service, const json::object& answered,
                                         api::time_point now) {
  json::array ingress;
  if (auto* entries = api::array_at(answered, {"ingress"})) ingress = *entries;
  for (auto& entry : ingress)
    if (!api::string_at(entry, {"ip"}).empty()) entry.as_object().emplace("ipMode", "VIP");
  const bool announce = !ingress.empty() && api::bool_at(answered, {"announce"});
  if (announce == services::is_announced(service) &&
      api::semantically_equal(ingress, services::ingress_of(service).document()))
    return std::nullopt;
  json::object status;
  if (const auto conditions = corev1::service(service).status().conditions(); !conditions.empty())
    status["conditions"] = conditions.document();
  if (announce)
    controllers::set_condition(status,
                               {std::string(services::announced_condition), "True", "FromPool",
                                "Each address is announced on its network by one node at a time"},
                               now);
  else if (controllers::remove_condition(status, services::announced_condition))
    if (corev1::service_status(status).conditions().empty()) status["conditions"] = nullptr;
  api::set_at(status, {"loadBalancer", "ingress"}, ingress.empty() ? json::value() : json::value(ingress));
  auto out = patch_of(service.metadata());
  out["status"] = std::move(status);
  return out;
}

} // namespace troupe::policies::cloud
