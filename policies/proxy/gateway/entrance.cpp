#include "policies/proxy/gateway/entrance.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/plain_text.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/proxy/interface/routes.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::gateway {

namespace {

std::int64_t node_port_of(const api::object_ptr& service, std::int64_t port) {
  if (service)
    for (const auto each : corev1::service(*service).spec().ports())
      if (each.port() == port && services::port_protocol(each) == "TCP") return each.node_port();
  return 0;
}

void set_ports(corev1::service_spec_editor spec, const resolved_gateway& gateway) {
  std::set<std::int64_t> numbers;
  for (auto& listener : gateway.listeners)
    if (!listener.refused) numbers.insert(listener.port);
  spec.set_ports({});
  for (auto number : numbers) {
    const auto port = spec.add_to_ports();
    port.set_name("tcp-" + std::to_string(number)).set_protocol("TCP").set_port(number).set_target_port(number);
    if (auto present = node_port_of(gateway.service, number)) port.set_node_port(present);
  }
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
  if (gateway.service) out = controllers::editable(*gateway.service);
  const corev1::service_editor service(out);
  const auto metadata = service.metadata();
  if (!gateway.service) {
    metadata.set_name(service_key(owner).name).set_namespace(owner.ns());
    const auto reference = metadata.add_to_owner_references();
    reference.set_api_version(owner.api_version()).set_kind("Gateway").set_name(owner.name()).set_uid(owner.uid());
    reference.set_controller(true);
  }
  for (const auto& [key, value] : api::string_map(api::find(owner.spec(), {"infrastructure", "labels"})))
    metadata.set_in_labels(key, value);
  for (const auto& [key, value] : api::string_map(api::find(owner.spec(), {"infrastructure", "annotations"})))
    metadata.set_in_annotations(key, value);
  metadata.set_in_labels(services::node_proxy_label, "true");
  if (owner.name().size() <= 63) metadata.set_in_labels("gateway.networking.k8s.io/gateway-name", owner.name());
  const auto spec = service.spec();
  set_ports(spec, gateway);
  if (spec.view().type() == "NodePort") return out; // Its owner wants no load balancer.
  spec.set_type("LoadBalancer").set_allocate_load_balancer_node_ports(true).clear_load_balancer_ip();
  for (auto& address : list_at(owner.spec(), {"addresses"}))
    if (auto text = api::string_at(address, {"value"}); services::parse_any_ip(text)) {
      spec.set_load_balancer_ip(text);
      break;
    }
  return out;
}

std::int64_t proxy_port(const resolved_gateway& gateway, const resolved_listener& listener) {
  if (gateway.refused || listener.refused || listener.lacks_certificate) return 0;
  return node_port_of(gateway.service, listener.port);
}

bool balancer_lacks(const resolved_gateway& gateway, std::int64_t port) {
  return gateway.service && std::ranges::any_of(services::ingress_of(*gateway.service), [&](auto entry) {
           return !services::served_ports(entry).contains("TCP", port);
         });
}

bool awaits_balancer(const resolved_gateway& gateway, api::time_point now) {
  auto& service = gateway.service;
  if (!service || !services::is_balanced(*service) || !services::ingress_of(*service).empty()) return false;
  auto made = corev1::service(*service).metadata().creation_timestamp();
  return made && now < *made + std::chrono::seconds(3);
}

json::array addresses_of(const resolved_gateway& gateway, api::time_point now) {
  json::array out;
  if (!gateway.service || gateway.refused || awaits_balancer(gateway, now)) return out;
  auto add = [&](std::string_view type, std::string_view value) {
    if (!value.empty() && out.size() < 16) out.push_back(json::object{{"type", type}, {"value", value}});
  };
  for (const auto entry : services::ingress_of(*gateway.service)) {
    add("IPAddress", entry.ip());
    add("Hostname", entry.hostname());
  }
  if (out.empty()) add("IPAddress", corev1::service(*gateway.service).spec().cluster_ip());
  return out;
}

} // namespace troupe::policies::gateway
