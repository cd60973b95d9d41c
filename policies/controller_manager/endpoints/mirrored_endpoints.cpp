#include "policies/controller_manager/endpoints/mirrored_endpoints.hpp"
#include "policies/api/editors/discovery_v1.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/endpoints/service_backends.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::policies::controllers {

namespace {

const api::group_resource slices{"discovery.k8s.io", "endpointslices"};
constexpr std::string_view service_label = "kubernetes.io/service-name", manager_label =
  "endpointslice.kubernetes.io/managed-by", mirror_manager = "endpointslicemirroring-controller.k8s.io";

constexpr std::size_t addresses_max = 1'000; ///< what a slice may hold; as in Kubernetes the others are left out

/// Family and ports of a slice, as text, and what is in it.
using contents = std::map<std::pair<std::string, std::string>, json::array>;

bool is_mirrored(const api::object* service, const api::object* source) {
  if (!service || !source || service->deleting() || source->deleting()) return false;
  // Locks are kept in Endpoints, too.
  return corev1::service(*service).spec().selector().empty() &&
         !source->annotations().contains("control-plane.alpha.kubernetes.io/leader") &&
         label_of(*source, "endpointslice.kubernetes.io/skip-mirror") != "true";
}

void add_addresses(api::list_view<corev1::endpoint_address> addresses, bool ready, const std::string& ports,
                   contents& to) {
  std::map<std::string_view, json::array*> by_family; // A lookup in `to` copies the text of all ports.
  for (const auto address : addresses) {
    auto ip = address.ip();
    json::object endpoint;
    const discoveryv1::endpoint_editor editor(endpoint);
    editor.add_to_addresses(ip).conditions().set_ready(ready);
    if (!address.hostname().empty()) editor.set_hostname(address.hostname());
    if (const auto node = address.node_name()) editor.set_node_name(*node);
    if (address.target_ref()) editor.set_target_ref(address.target_ref());
    const char* family = ip.find(':') == ip.npos ? "IPv4" : "IPv6";
    auto*& slice = by_family[family];
    if (!slice) slice = &to[{family, ports}];
    if (slice->size() < addresses_max) slice->push_back(std::move(endpoint));
  }
}

/// The ports of a subset or a slice in one form: the server stores members in an order of its own.
json::array ports_of(api::list_view<discoveryv1::endpoint_port> ports) {
  json::array out;
  for (const auto p : ports) {
    const discoveryv1::endpoint_port_editor port(out.emplace_back(json::object()).get_object());
    port.set_name(p.name().value_or("")).set_port(p.port().value_or(0)).set_protocol(p.protocol().value_or("TCP"));
    if (const auto protocol = p.app_protocol()) port.set_app_protocol(*protocol);
  }
  return out;
}

contents wanted_slices(corev1::endpoints source) {
  contents out;
  for (const auto subset : source.subsets()) {
    auto text = json::serialize(ports_of(subset.ports().document()));
    add_addresses(subset.addresses(), true, text, out);
    add_addresses(subset.not_ready_addresses(), false, text, out);
  }
  return out;
}

json::object slice_of(const api::object& source, const std::pair<std::string, std::string>& group, json::array list) {
  auto labels = json::object(source.labels(), {});
  labels[service_label] = source.name();
  labels[manager_label] = mirror_manager;
  json::object body{{"apiVersion", "discovery.k8s.io/v1"},
                    {"kind", "EndpointSlice"},
                    {"metadata", json::object{{"generateName", fmt::format("{}-", source.name())},
                                              {"namespace", source.ns()},
                                              {"labels", std::move(labels)}}},
                    {"addressType", group.first},
                    {"endpoints", std::move(list)},
                    {"ports", json::parse(group.second)}};
  add_owner(body, controller_reference(source, "v1", "Endpoints"));
  return body;
}

} // namespace

plan plan_mirrored_endpoints(const mirrored_endpoints_view& view, const api::object_key& key, api::time_point) {
  auto service = view.services.find(key), source = view.endpoints.find(key);
  auto wanted = is_mirrored(service.get(), source.get()) ? wanted_slices(*source) : contents{};
  batch creations, updates, removals;
  for_each_in(view.slices, key.ns, [&](const api::object_ptr& slice) {
    if (label_of(*slice, service_label) != key.name || slice->deleting() ||
        label_of(*slice, manager_label) != mirror_manager)
      return;
    const discoveryv1::endpoint_slice stored = *slice;
    auto found = wanted.extract({std::string(stored.address_type()), json::serialize(ports_of(stored.ports()))});
    if (!found) return removals.push_back(remove(slices, *slice));
    auto fresh = slice_of(*source, found.key(), std::move(found.mapped()));
    auto body = editable(*slice);
    discoveryv1::endpoint_slice_editor(body).set_endpoints(discoveryv1::endpoint_slice(fresh).endpoints());
    edit_metadata(body).set_labels(api::object_view(fresh).labels());
    if (!api::semantically_equal(body, slice->body())) updates.push_back(update(slices, std::move(body)));
  });
  for (auto& [group, list] : wanted) creations.push_back(create(slices, slice_of(*source, group, std::move(list))));
  plan out;
  out.then(std::move(creations));
  out.then(std::move(updates));
  out.then(std::move(removals));
  return out;
}

} // namespace troupe::policies::controllers
