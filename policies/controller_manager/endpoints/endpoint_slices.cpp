#include "policies/controller_manager/endpoints/endpoint_slices.hpp"
#include "policies/api/editors/discovery_v1.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/common/owner.hpp"
#include "policies/controller_manager/common/pods.hpp"
#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "policies/text/ip.hpp"
#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <set>

namespace troupe::policies::controllers {

namespace {

const api::group_resource slices_type{"discovery.k8s.io", "endpointslices"};
constexpr std::string_view managed_by_label = "endpointslice.kubernetes.io/managed-by";
constexpr std::string_view manager = "endpointslice-controller.k8s.io";
constexpr std::string_view service_name_label = "kubernetes.io/service-name";

/// Slices of one group have the same family and ports.
struct group_key {
  std::string family;
  std::vector<backend_port> ports;
  auto operator<=>(const group_key&) const = default;
};

using endpoints = std::map<std::string, json::object>; ///< by uid of the pod

std::string_view family_of(std::string_view ip) { return text::name_of(text::family_of(ip)); }

/// The families that the service has; the pods' own where it does not say.
std::set<std::string> families(corev1::service service) {
  std::set<std::string> out;
  for (const auto family : service.spec().ip_families())
    out.emplace(family);
  if (out.empty()) {
    auto ip = service.spec().cluster_ip();
    out.emplace(ip.empty() || ip == "None" ? "IPv4" : family_of(ip));
  }
  return out;
}

json::object endpoint(const api::object& service, const backend& b, json::array addresses,
                      const api::object_table& nodes) {
  json::object out{{"addresses", std::move(addresses)}, {"conditions", json::object()}};
  const discoveryv1::endpoint_editor editor(out);
  editor.conditions().set_ready(b.ready).set_serving(b.serving).set_terminating(b.terminating);
  const auto spec = corev1::pod(*b.pod).spec();
  if (!spec.hostname().empty() && spec.subdomain() == service.name()) editor.set_hostname(spec.hostname());
  editor.set_target_ref(target_reference(*b.pod));
  if (const auto node_name = spec.node_name(); !node_name.empty()) {
    editor.set_node_name(node_name);
    const auto zone = zone_of_node(nodes.find({"", std::string(node_name)}).get());
    if (!zone.empty()) editor.set_zone(zone);
  }
  return out;
}

std::map<group_key, endpoints> wanted_endpoints(const endpoint_slices_view& view, const api::object& service,
                                                std::size_t& omitted) {
  std::map<group_key, endpoints> out;
  auto backends = service_backends(service, view.pods, terminating::included, &omitted);
  for (auto& family : families(service)) {
    std::map<const std::vector<backend_port>*, endpoints*> groups;
    for (auto& b : backends) {
      json::array addresses;
      for (auto ip : pod_ips(*b.pod))
        if (family_of(ip) == family) addresses.push_back(json::value(ip));
      if (addresses.empty()) continue;
      auto& group = groups[b.ports.get()];
      if (!group) group = &out[{family, *b.ports}];
      group->emplace(b.pod->uid(), endpoint(service, b, std::move(addresses), view.nodes));
    }
  }
  return out;
}

json::object labels_of(const api::object& service) {
  auto out = endpoint_labels(service);
  out[service_name_label] = service.name();
  out[managed_by_label] = manager;
  return out;
}

json::array port_documents(const std::vector<backend_port>& ports) {
  json::array out;
  for (auto& p : ports) {
    json::object port{{"name", p.name}, {"port", p.port}, {"protocol", p.protocol}};
    if (!p.app_protocol.empty()) discoveryv1::endpoint_port_editor(port).set_app_protocol(p.app_protocol);
    out.push_back(std::move(port));
  }
  return out;
}

group_key key_of(discoveryv1::endpoint_slice slice) {
  group_key out{std::string(slice.address_type()), {}};
  for (const auto p : slice.ports())
    out.ports.push_back({std::string(p.name().value_or("")), p.port().value_or(0),
                         std::string(p.protocol().value_or("")), std::string(p.app_protocol().value_or(""))});
  std::ranges::sort(out.ports);
  return out;
}

/// Work on the slices of one service.
class slices_turn {
public:
  slices_turn(const endpoint_slices_view& view, api::object_ptr service) : view_(view), service_(std::move(service)) {}

  plan run() {
    std::size_t omitted = 0;
    auto wanted = wanted_endpoints(view_, *service_, omitted);
    if (omitted > 0)
      out_.events.push_back({service_, true, "TooManyPortVariants",
                             fmt::format("{} pods get no traffic, because the Service has many ports and its pods give "
                                         "different numbers to the named ones; use the same numbers in all pods",
                                         omitted)});
    auto current = current_slices();
    for (auto& family : families(*service_))
      add_hints(family, wanted);
    // A service without pods still has one empty slice for each family, so that readers know that it was looked at.
    for (auto& family : families(*service_))
      if (std::ranges::none_of(wanted, [&](auto& w) { return w.first.family == family; })) wanted[{family, {}}];
    for (auto& [key, list] : wanted)
      fill(key, list, current[key]);
    for (auto& [key, slices] : current)
      if (!wanted.contains(key))
        for (auto& slice : slices)
          removals_.push_back(remove(slices_type, *slice));
    // New endpoints first, so that a service that changes its ports is never without any.
    out_.then(std::move(creations_));
    out_.then(std::move(updates_));
    out_.then(std::move(removals_));
    return std::move(out_);
  }

private:
  void add_hints(const std::string& family, std::map<group_key, endpoints>& wanted) {
    std::vector<json::object*> all;
    for (auto& [key, list] : wanted)
      if (key.family == family)
        for (auto& [uid, each] : list)
          all.push_back(&each);
    if (all.empty()) return;
    if (const auto hinted = set_topology_hints(*service_, std::move(all), view_.nodes); !hinted)
      out_.events.push_back({service_, true, "TopologyAwareHintsDisabled",
                             fmt::format("{} traffic goes to all endpoints: {}", family, hinted.error())});
  }

  std::map<group_key, std::vector<api::object_ptr>> current_slices() const {
    std::map<group_key, std::vector<api::object_ptr>> out;
    for_each_in(view_.slices, std::string(service_->ns()), [&](const api::object_ptr& slice) {
      if (label_of(*slice, service_name_label) == service_->name() && label_of(*slice, managed_by_label) == manager &&
          !slice->deleting())
        out[key_of(*slice)].push_back(slice);
    });
    return out;
  }

  void fill(const group_key& key, endpoints& wanted, const std::vector<api::object_ptr>& slices) {
    std::vector<json::array> kept;
    for (auto& slice : slices)
      kept.push_back(keep(*slice, wanted));
    auto next = wanted.begin();
    auto top_up = [&](json::array& list) {
      for (; next != wanted.end() && list.size() < slice_endpoints_max; ++next)
        list.push_back(std::move(next->second));
    };
    for (auto& list : kept)
      top_up(list);
    // Of slices that became empty one stays, if there is nothing else.
    bool any = std::ranges::any_of(kept, [](auto& list) { return !list.empty(); }) || next != wanted.end();
    for (std::size_t i = 0; i < slices.size(); ++i) {
      if (kept[i].empty() && (any || i > 0))
        removals_.push_back(remove(slices_type, *slices[i]));
      else
        rewrite(*slices[i], kept[i]);
    }
    while (next != wanted.end() || (slices.empty() && !any)) {
      json::array list;
      top_up(list);
      any = true;
      make(key, std::move(list));
    }
  }

  /// The endpoints of a slice that are still wanted, in their present form; they leave `wanted`.
  static json::array keep(discoveryv1::endpoint_slice slice, endpoints& wanted) {
    json::array out;
    for (const auto each : slice.endpoints())
      if (auto found = wanted.extract(std::string(each.target_ref().uid()))) out.push_back(std::move(found.mapped()));
    return out;
  }

  void rewrite(const api::object& slice, const json::array& list) {
    auto body = editable(slice);
    discoveryv1::endpoint_slice_editor(body).set_endpoints(list);
    edit_metadata(body).set_labels(labels_of(*service_)).erase_from_annotations(trigger_annotation);
    if (!api::semantically_equal(body, slice.body()))
      updates_.push_back(with_failure(update(slices_type, std::move(body))));
  }

  void make(const group_key& key, json::array list) {
    json::object body{{"apiVersion", "discovery.k8s.io/v1"},
                      {"kind", "EndpointSlice"},
                      {"metadata", json::object{{"generateName", fmt::format("{}-", service_->name())},
                                                {"namespace", service_->ns()},
                                                {"labels", labels_of(*service_)}}},
                      {"addressType", key.family},
                      {"endpoints", std::move(list)},
                      {"ports", port_documents(key.ports)}};
    add_owner(body, controller_reference(*service_, "v1", "Service"));
    creations_.push_back(with_failure(create(slices_type, std::move(body))));
  }

  step with_failure(step s) const {
    s.on_failure =
        event{service_, true, "FailedToUpdateEndpointSlices",
              fmt::format("Error updating Endpoint Slices for Service {}: {{error}}", service_->key().text())};
    return s;
  }

  const endpoint_slices_view& view_;
  api::object_ptr service_;
  plan out_;
  batch creations_, updates_, removals_;
};

} // namespace

plan plan_endpoint_slices(const endpoint_slices_view& view, const api::object_key& key, api::time_point) {
  auto service = view.services.find(key);
  // Slices of a service that is gone go with their owner.
  if (!service || service->deleting() || !has_backends(*service)) return {};
  return slices_turn(view, service).run();
}

namespace {

/// An endpoint may get this much more traffic than it would get without hints.
constexpr double overload_max = 1.2;

using by_zone = std::map<std::string, double>;

/// Returns the zone and the allocatable millicores of a node that is expected to send traffic. Control-plane nodes
/// usually run workloads in Troupe, so they are left out only if they are tainted.
std::optional<std::pair<std::string_view, std::int64_t>> capacity_of(const api::object* object) {
  if (!object || !api::is_node_ready(*object)) return std::nullopt;
  const corev1::node node = *object;
  for (const auto taint : node.spec().taints())
    if (taint.key() == "node-role.kubernetes.io/control-plane" || taint.key() == "node-role.kubernetes.io/master")
      return std::nullopt;
  return std::pair(zone_of_node(object), node.status().allocatable()["cpu"].milli());
}

/// Returns each zone's share of the cluster's CPU, or nothing if a node lacks a zone or CPU.
by_zone cpu_shares(const api::object_table& nodes) {
  by_zone shares;
  double total = 0;
  for (const auto& node : nodes) {
    const auto capacity = capacity_of(node.get());
    if (!capacity) continue;
    if (capacity->first.empty() || capacity->second <= 0) return {};
    shares[std::string(capacity->first)] += static_cast<double>(capacity->second);
    total += static_cast<double>(capacity->second);
  }
  for (auto& [zone, share] : shares)
    share /= total;
  return shares;
}

std::string endpoint_zone(const api::json::object& endpoint) {
  return std::string(discoveryv1::endpoint(&endpoint).zone().value_or(""));
}

void hint_zone(api::json::object& endpoint, std::string_view zone) {
  discoveryv1::endpoint_editor(endpoint).hints().clear_for_zones().add_to_for_zones().set_name(zone);
}

/// Each endpoint serves its own zone, unless that zone has more than its share and another one has less.
error_or<> allocate_by_cpu(const std::vector<api::json::object*>& ready, const api::object_table& nodes) {
  const auto shares = cpu_shares(nodes);
  if (shares.empty())
    return failure("every ready node needs allocatable CPU and the label topology.kubernetes.io/zone");
  if (shares.size() == 1) return failure("all ready nodes are in one zone");
  const auto count = static_cast<double>(ready.size());
  by_zone surplus;
  double needed = 0;
  for (const auto& [zone, share] : shares) {
    const double minimum = std::max(1.0, std::ceil(share * count / overload_max));
    surplus[zone] = -std::max(share * count, minimum);
    needed += minimum;
  }
  if (needed > count)
    return failure(fmt::format("{} ready endpoints are too few to serve {} zones evenly", ready.size(), shares.size()));
  std::map<std::string, std::vector<api::json::object*>> members;
  for (auto* endpoint : ready)
    members[endpoint_zone(*endpoint)].push_back(endpoint);
  if (members.contains("")) return failure("an endpoint is on a node without the label topology.kubernetes.io/zone");
  for (const auto& [zone, endpoints] : members) {
    surplus[zone] += static_cast<double>(endpoints.size());
    for (auto* endpoint : endpoints)
      hint_zone(*endpoint, zone);
  }
  for (;;) {
    const auto [poorest, richest] = std::ranges::minmax_element(surplus, {}, &by_zone::value_type::second);
    const double spare = richest->second, lacking = -poorest->second;
    // Moving an endpoint for a smaller difference would only reverse the imbalance.
    if (std::min(spare, lacking) < 0.5 || std::max(spare, lacking) < 1) return {};
    auto& donors = members[richest->first];
    hint_zone(*donors.back(), poorest->first);
    donors.pop_back();
    --richest->second;
    ++poorest->second;
  }
}

} // namespace

std::string_view zone_of_node(const api::object* node) {
  return node ? label_of(*node, "topology.kubernetes.io/zone") : std::string_view();
}

bool has_automatic_topology(const api::object& service) {
  auto mode = annotation_of(service, "service.kubernetes.io/topology-aware-hints"); // Deprecated, but it wins.
  if (mode.empty()) mode = annotation_of(service, "service.kubernetes.io/topology-mode");
  return mode == "Auto" || mode == "auto";
}

bool changes_zone_capacity(const api::object* before, const api::object* after) {
  return capacity_of(before) != capacity_of(after);
}

error_or<> set_topology_hints(const api::object& service, std::vector<api::json::object*> endpoints,
                              const api::object_table& nodes) {
  std::erase_if(endpoints, [](const api::json::object* each) {
    return !discoveryv1::endpoint(each).conditions().ready().value_or(false);
  });
  if (has_automatic_topology(service)) return allocate_by_cpu(endpoints, nodes);
  const auto preference = corev1::service(service).spec().traffic_distribution();
  const bool same_node = preference == "PreferSameNode";
  if (!same_node && preference != "PreferSameZone" && preference != "PreferClose") return {};
  for (auto* endpoint : endpoints) {
    if (const auto zone = endpoint_zone(*endpoint); !zone.empty()) hint_zone(*endpoint, zone);
    const std::string node(discoveryv1::endpoint(endpoint).node_name().value_or(""));
    if (same_node && !node.empty()) discoveryv1::endpoint_editor(*endpoint).hints().add_to_for_nodes().set_name(node);
  }
  return {};
}

} // namespace troupe::policies::controllers
