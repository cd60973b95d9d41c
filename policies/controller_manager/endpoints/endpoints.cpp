#include "policies/controller_manager/endpoints/endpoints.hpp"
#include "policies/api/editors/core_v1.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::controllers {

namespace {

const api::group_resource endpoints_type{"", "endpoints"};
constexpr std::string_view over_capacity_annotation = "endpoints.kubernetes.io/over-capacity";
constexpr std::string_view managed_by_label = "endpoints.kubernetes.io/managed-by";
constexpr std::string_view manager = "endpoint-controller";

bool is_own(const api::object& endpoints) {
  return label_of(endpoints, managed_by_label) == manager || active(mutations::bug::foreign_endpoints);
}

/// A pod that serves none of the ports is no endpoint. Only headless services may do without ports.
bool serves(corev1::service service, const backend& b) {
  return service.spec().ports().empty() ? service.spec().cluster_ip() == "None" : !b.ports->empty();
}

/// Endpoints have only the addresses of the Service's primary family. Empty if the pod has none.
std::string_view address_for(corev1::service service, const backend& b) {
  const auto family = services::primary_family_of(service);
  for (const auto ip : pod_ips(*b.pod))
    if (text::family_of(ip) == family) return ip;
  return {};
}

struct subset {
  std::vector<const backend*> ready, not_ready;
};

void set_address(corev1::endpoint_address_editor address, const backend& b, corev1::service service) {
  const api::object& pod = *b.pod;
  const auto spec = corev1::pod(pod).spec();
  address.set_ip(address_for(service, b));
  if (!spec.hostname().empty() && spec.subdomain() == service.name()) address.set_hostname(spec.hostname());
  if (!spec.node_name().empty()) address.set_node_name(spec.node_name());
  address.set_target_ref(target_reference(pod));
}

void set_port(corev1::endpoint_port_editor port, const backend_port& from) {
  if (!from.name.empty()) port.set_name(from.name);
  port.set_port(from.port).set_protocol(from.protocol);
  if (!from.app_protocol.empty()) port.set_app_protocol(from.app_protocol);
}

/// Pods that serve the same ports share a subset. Ready addresses go first into what there is room for.
void set_subsets(corev1::endpoints_editor endpoints, std::vector<backend>& backends, corev1::service service) {
  std::ranges::stable_partition(backends, [](auto& b) { return b.ready; });
  using port_list = const std::vector<backend_port>*;
  auto before = [](port_list a, port_list b) { return a != b && *a < *b; };
  std::map<port_list, subset, decltype(before)> by_ports;
  std::size_t count = 0;
  for (auto& b : backends) {
    if (count++ == endpoints_addresses_max) break;
    auto& s = by_ports[b.ports.get()];
    (b.ready ? s.ready : s.not_ready).push_back(&b);
  }
  endpoints.clear_subsets();
  for (auto& [ports, s] : by_ports) {
    for (auto* list : {&s.ready, &s.not_ready})
      std::ranges::sort(*list, {}, [](auto* b) { return std::pair(pod_ip(*b->pod), b->pod->uid()); });
    const auto added = endpoints.add_to_subsets();
    for (auto* b : s.ready)
      set_address(added.add_to_addresses(), *b, service);
    for (auto* b : s.not_ready)
      set_address(added.add_to_not_ready_addresses(), *b, service);
    for (auto& port : *ports)
      set_port(added.add_to_ports(), port);
  }
}

json::object wanted(const api::object& service, std::vector<backend> backends, const api::object* current) {
  std::erase_if(backends, [&](auto& b) { return !serves(service, b) || address_for(service, b).empty(); });
  json::object body = current ? editable(*current)
                              : json::object{{"apiVersion", "v1"},
                                             {"kind", "Endpoints"},
                                             {"metadata", json::object{{"name", service.name()},
                                                                       {"namespace", service.ns()}}}};
  const auto metadata = edit_metadata(body);
  metadata.set_labels(endpoint_labels(service)).set_in_labels(managed_by_label, manager);
  // The time of the change that triggered the last version would be wrong for this one.
  metadata.erase_from_annotations(trigger_annotation).erase_from_annotations(over_capacity_annotation);
  if (backends.size() > endpoints_addresses_max) metadata.set_in_annotations(over_capacity_annotation, "truncated");
  set_subsets(corev1::endpoints_editor(body), backends, service);
  return body;
}

} // namespace

plan plan_endpoints(const endpoints_view& view, const api::object_key& key, api::time_point) {
  plan out;
  auto service = view.services.find(key);
  auto current = view.endpoints.find(key);
  if (!service || service->deleting()) {
    // Others write Endpoints as well: before there is a service, or as a lock.
    if (!service && current && is_own(*current)) out.then(remove(endpoints_type, *current));
    return out;
  }
  if (!has_backends(*service)) return out;
  auto body = wanted(*service, service_backends(*service, view.pods, terminating::excluded), current.get());
  if (!current) {
    auto s = create(endpoints_type, std::move(body));
    s.on_failure = event{service, true, "FailedToCreateEndpoint",
                         "Failed to create endpoint for service " + key.text() + ": {error}"};
    out.then(std::move(s));
  } else if (!api::semantically_equal(body, current->body())) {
    auto s = update(endpoints_type, std::move(body));
    s.on_failure =
        event{current, true, "FailedToUpdateEndpoint", "Failed to update endpoint " + key.text() + ": {error}"};
    out.then(std::move(s));
  }
  return out;
}

} // namespace troupe::policies::controllers
