#include "policies/controller_manager/endpoints/mirrored_endpoints.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/endpoints/service_backends.hpp"
#include <fmt/format.h>
#include <map>

namespace troupe::policies::controllers {

namespace {

using api::array_at, api::string_at;

const api::group_resource slices{"discovery.k8s.io", "endpointslices"};
constexpr std::string_view service_label = "kubernetes.io/service-name", manager_label =
  "endpointslice.kubernetes.io/managed-by", mirror_manager = "endpointslicemirroring-controller.k8s.io";

constexpr std::size_t addresses_max = 1'000; ///< what a slice may hold; as in Kubernetes the others are left out

/// Family and ports of a slice, as text, and what is in it.
using contents = std::map<std::pair<std::string, std::string>, json::array>;

bool is_mirrored(const api::object* service, const api::object* source) {
  if (!service || !source || service->deleting() || source->deleting()) return false;
  auto* selector = api::object_at(service->spec(), {"selector"});
  // Locks are kept in Endpoints, too.
  return (!selector || selector->empty()) &&
         !source->annotations().contains("control-plane.alpha.kubernetes.io/leader") &&
         string_at(source->labels(), {"endpointslice.kubernetes.io/skip-mirror"}) != "true";
}

void add_addresses(const json::value& subset, std::string_view list, bool ready, const std::string& ports,
                   contents& to) {
  auto* addresses = array_at(subset, {list});
  if (!addresses) return;
  std::map<std::string_view, json::array*> by_family; // A lookup in `to` copies the text of all ports.
  for (auto& a : *addresses) {
    auto ip = string_at(a, {"ip"});
    json::object endpoint{{"addresses", json::array{json::value(ip)}}, {"conditions", json::object{{"ready", ready}}}};
    for (auto name : {"hostname", "nodeName", "targetRef"})
      if (auto* value = api::find(a, {name})) endpoint[name] = *value;
    const char* family = ip.find(':') == ip.npos ? "IPv4" : "IPv6";
    auto*& slice = by_family[family];
    if (!slice) slice = &to[{family, ports}];
    if (slice->size() < addresses_max) slice->push_back(std::move(endpoint));
  }
}

/// The ports of a subset or a slice in one form: the server stores members in an order of its own.
json::array ports_of(const json::value& holder) {
  json::array out;
  if (auto* given = array_at(holder, {"ports"}))
    for (auto& p : *given) {
      json::object port{{"name", string_at(p, {"name"})}, {"port", api::int_at(p, {"port"})},
                        {"protocol", string_at(p, {"protocol"}, "TCP")}};
      if (auto* protocol = api::find(p, {"appProtocol"})) port["appProtocol"] = *protocol;
      out.push_back(std::move(port));
    }
  return out;
}

contents wanted_slices(const api::object& source) {
  contents out;
  auto* subsets = array_at(source.body(), {"subsets"});
  if (!subsets) return out;
  for (auto& subset : *subsets) {
    auto text = json::serialize(ports_of(subset));
    add_addresses(subset, "addresses", true, text, out);
    add_addresses(subset, "notReadyAddresses", false, text, out);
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
    if (string_at(slice->labels(), {service_label}) != key.name || slice->deleting() ||
        string_at(slice->labels(), {manager_label}) != mirror_manager)
      return;
    json::value stored(slice->body());
    auto found = wanted.extract(
        {std::string(string_at(slice->body(), {"addressType"})), json::serialize(ports_of(stored))});
    if (!found) return removals.push_back(remove(slices, *slice));
    auto fresh = slice_of(*source, found.key(), std::move(found.mapped()));
    auto body = editable(*slice);
    body["endpoints"] = fresh["endpoints"];
    api::ensure_object(body, {"metadata"})["labels"] = fresh.at("metadata").at("labels");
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
