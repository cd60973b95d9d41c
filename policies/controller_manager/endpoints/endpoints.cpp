#include "policies/controller_manager/endpoints/endpoints.hpp"
#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "policies/framework/mutations.hpp"
#include <algorithm>
#include <map>

namespace troupe::policies::controllers {

namespace {

using api::object_at, api::string_at;

const api::group_resource endpoints_type{"", "endpoints"};
constexpr std::string_view over_capacity_annotation = "endpoints.kubernetes.io/over-capacity";
constexpr std::string_view managed_by_label = "endpoints.kubernetes.io/managed-by";
constexpr std::string_view manager = "endpoint-controller";

bool is_own(const api::object& endpoints) {
  return string_at(endpoints.labels(), {managed_by_label}) == manager || active(mutations::bug::foreign_endpoints);
}

/// A pod that serves none of the ports is no endpoint. Only headless services may do without ports.
bool serves(const api::object& service, const backend& b) {
  auto* ports = api::array_at(service.spec(), {"ports"});
  if (ports && !ports->empty()) return !b.ports->empty();
  return string_at(service.spec(), {"clusterIP"}) == "None";
}

struct subset {
  std::vector<const backend*> ready, not_ready;
};

json::object address(const backend& b, std::string_view service) {
  json::object out{{"ip", pod_ip(*b.pod)}};
  auto hostname = string_at(b.pod->spec(), {"hostname"});
  if (!hostname.empty() && string_at(b.pod->spec(), {"subdomain"}) == service) out["hostname"] = hostname;
  if (auto node = string_at(b.pod->spec(), {"nodeName"}); !node.empty()) out["nodeName"] = node;
  out["targetRef"] = target_reference(*b.pod);
  return out;
}

json::array addresses(std::vector<const backend*>& list, std::string_view service) {
  std::ranges::sort(list, {}, [](auto* b) { return std::pair(pod_ip(*b->pod), b->pod->uid()); });
  json::array out;
  for (auto* b : list) out.push_back(address(*b, service));
  return out;
}

json::array ports_of(const std::vector<backend_port>& ports) {
  json::array out;
  for (auto& p : ports) {
    json::object port;
    if (!p.name.empty()) port["name"] = p.name;
    port["port"] = p.port;
    port["protocol"] = p.protocol;
    if (!p.app_protocol.empty()) port["appProtocol"] = p.app_protocol;
    out.push_back(std::move(port));
  }
  return out;
}

/// Pods that serve the same ports share a subset. Ready addresses go first into what there is room for.
json::array subsets_of(std::vector<backend>& backends, std::string_view service, bool& over_capacity) {
  std::ranges::stable_partition(backends, [](auto& b) { return b.ready; });
  over_capacity = backends.size() > endpoints_addresses_max;
  using port_list = const std::vector<backend_port>*;
  auto before = [](port_list a, port_list b) { return a != b && *a < *b; };
  std::map<port_list, subset, decltype(before)> by_ports;
  std::size_t count = 0;
  for (auto& b : backends) {
    if (count++ == endpoints_addresses_max) break;
    auto& s = by_ports[b.ports.get()];
    (b.ready ? s.ready : s.not_ready).push_back(&b);
  }
  json::array out;
  for (auto& [ports, s] : by_ports) {
    json::object one;
    if (!s.ready.empty()) one["addresses"] = addresses(s.ready, service);
    if (!s.not_ready.empty()) one["notReadyAddresses"] = addresses(s.not_ready, service);
    if (!ports->empty()) one["ports"] = ports_of(*ports);
    out.push_back(std::move(one));
  }
  return out;
}

json::object wanted(const api::object& service, std::vector<backend> backends, const api::object* current) {
  bool over_capacity = false;
  std::erase_if(backends, [&](auto& b) { return !serves(service, b); });
  auto subsets = subsets_of(backends, service.name(), over_capacity);
  json::object body = current ? editable(*current)
                              : json::object{{"apiVersion", "v1"},
                                             {"kind", "Endpoints"},
                                             {"metadata", json::object{{"name", service.name()},
                                                                       {"namespace", service.ns()}}}};
  auto labels = endpoint_labels(service);
  labels[managed_by_label] = manager;
  api::ensure_object(body, {"metadata"})["labels"] = std::move(labels);
  // The time of the change that triggered the last version would be wrong for this one.
  api::erase_at(body, {"metadata", "annotations", trigger_annotation});
  if (over_capacity) api::set_at(body, {"metadata", "annotations", over_capacity_annotation}, "truncated");
  else api::erase_at(body, {"metadata", "annotations", over_capacity_annotation});
  if (subsets.empty()) body.erase("subsets");
  else body["subsets"] = std::move(subsets);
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
