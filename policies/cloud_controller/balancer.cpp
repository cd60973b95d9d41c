#include "policies/cloud_controller/balancer.hpp"
#include "policies/api/schema/fingerprint.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/api/services/reserved_addresses.hpp"
#include "policies/cloud_controller/instance.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cloud {

bool wants_balancer(const api::object& service, const provider_facts& provider) noexcept {
  auto wanted = api::string_at(service.spec(), {"loadBalancerClass"});
  return services::is_balanced(service) && !service.deleting() && (wanted.empty() || wanted == provider.balancer_class);
}

bool has_cleanup_finalizer(const api::object& service) noexcept {
  auto* all = api::array_at(service.metadata(), {"finalizers"});
  return all && std::ranges::any_of(*all, [](auto& each) { return each == json::value(cleanup_finalizer); });
}

bool needs_cleanup(const api::object& service) noexcept {
  return has_cleanup_finalizer(service) && (service.deleting() || !services::is_balanced(service));
}

json::object finalizer_patch(const api::object& service, bool present) {
  json::array finalizers;
  if (auto* all = api::array_at(service.metadata(), {"finalizers"}))
    for (auto& each : *all)
      if (each != json::value(cleanup_finalizer)) finalizers.push_back(each);
  if (present) finalizers.emplace_back(cleanup_finalizer);
  auto out = patch_of(service);
  api::set_at(out, {"metadata", "finalizers"}, finalizers.empty() ? json::value() : json::value(finalizers));
  return out;
}

std::optional<json::object> balancer_node(const api::object& node) {
  auto excluded = api::string_at(node.labels(), {"node.kubernetes.io/exclude-from-external-load-balancers"}, "false");
  if (excluded != "false" || node.deleting() || has_taint(node, "ToBeDeletedByClusterAutoscaler")) return std::nullopt;
  json::object out{{"name", node.name()},
                   {"providerID", api::string_at(node.spec(), {"providerID"})},
                   {"address", internal_address(node)},
                   {"kubeletPort", api::int_at(node.status(), {"daemonEndpoints", "kubeletEndpoint", "Port"})},
                   {"ready", is_ready(node)}};
  if (node.labels().contains("troupe.dev/hollow")) out["hollow"] = true;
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
  return schema::fingerprint(json::serialize(services::ingress_of(service)) +
                             (services::is_announced(service) ? "+" : ""));
}

std::optional<json::object> status_patch(const api::object& service, const json::object& answered,
                                         api::time_point now) {
  json::array ingress;
  if (auto* entries = api::array_at(answered, {"ingress"})) ingress = *entries;
  for (auto& entry : ingress)
    if (!api::string_at(entry, {"ip"}).empty()) entry.as_object().emplace("ipMode", "VIP");
  const bool announce = !ingress.empty() && api::bool_at(answered, {"announce"});
  if (announce == services::is_announced(service) && api::semantically_equal(ingress, services::ingress_of(service)))
    return std::nullopt;
  json::object status;
  if (auto* conditions = service.status().if_contains("conditions")) status["conditions"] = *conditions;
  if (announce)
    controllers::set_condition(status,
                               {std::string(services::announced_condition), "True", "FromPool",
                                "Each address is announced on its network by one node at a time"},
                               now);
  else if (controllers::remove_condition(status, services::announced_condition))
    if (auto* left = api::array_at(status, {"conditions"}); !left || left->empty()) status["conditions"] = nullptr;
  api::set_at(status, {"loadBalancer", "ingress"}, ingress.empty() ? json::value() : json::value(ingress));
  auto out = patch_of(service);
  out["status"] = std::move(status);
  return out;
}

} // namespace troupe::policies::cloud
