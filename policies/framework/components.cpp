#include "policies/framework/components.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::cluster {

namespace {

constexpr std::string_view endpoint_slices = "endpointslices.discovery.k8s.io";
constexpr std::string_view leases = "leases.coordination.k8s.io";

constexpr std::string_view all_types[] = {"*"};
constexpr std::string_view scheduler_types[] = {leases,
                                                "namespaces",
                                                "nodes",
                                                "pods",
                                                "services",
                                                "poddisruptionbudgets.policy",
                                                "persistentvolumeclaims",
                                                "persistentvolumes",
                                                "storageclasses.storage.k8s.io",
                                                "csinodes.storage.k8s.io",
                                                "csidrivers.storage.k8s.io",
                                                "csistoragecapacities.storage.k8s.io",
                                                "resourceclaims.resource.k8s.io",
                                                "resourceslices.resource.k8s.io",
                                                "devicetaintrules.resource.k8s.io",
                                                "deviceclasses.resource.k8s.io"};
constexpr std::string_view cloud_types[] = {leases, "services", "nodes", endpoint_slices, "servedports.troupe.dev"};
constexpr std::string_view dns_types[] = {"services", endpoint_slices, "namespaces", "nodes"};
constexpr std::string_view kubelet_types[] = {
    "services", "nodes", "namespaces", endpoint_slices, "networkpolicies.networking.k8s.io", "podpeers.troupe.dev"};
constexpr std::string_view kubelet_pod_types[] = {"pods", "secrets", "configmaps", "persistentvolumeclaims",
                                                  "persistentvolumes"};
constexpr std::string_view kubelet_on_demand_types[] = {"clustertrustbundles.certificates.k8s.io"};
constexpr std::string_view proxy_types[] = {"services", endpoint_slices, "nodes"};
constexpr std::string_view ingress_types[] = {"services", endpoint_slices, "nodes", "servedingresses.troupe.dev"};

constexpr component_set api_server{component::apiserver};

constexpr component_info table[] = {
    {component::store, "store", {}, {}, {}, {}},
    {component::apiserver, "apiserver", {component::store}, {}, {}, all_types},
    {component::scheduler, "scheduler", api_server, "kube-scheduler", "system:kube-scheduler", scheduler_types},
    {component::controller_manager, "controller-manager", api_server, "kube-controller-manager",
     "system:kube-controller-manager", all_types},
    {component::cloud_controller, "cloud-controller", api_server, "troupe-cloud-controller", "system:cloud-controller",
     cloud_types},
    {component::metrics, "metrics", api_server, {}, {}, {}},
    {component::dns, "dns", api_server, {}, {}, dns_types},
    {component::kubelet,
     "kubelet",
     {component::apiserver, component::scheduler, component::controller_manager, component::dns},
     {},
     {},
     kubelet_types,
     kubelet_pod_types,
     kubelet_on_demand_types},
    {component::proxy, "proxy", api_server, {}, {}, proxy_types},
    {component::ingress, "ingress", api_server, {}, {}, ingress_types},
    {component::network, "network", {}, {}, {}, {}},
    {component::load_balancer, "load-balancer", {}, {}, {}, {}},
    {component::local_storage, "local-storage", {}, {}, {}, {}},
};

/// Returns the component that a value of k3s's --disable stands for, or else the value itself.
std::string_view from_k3s_name(std::string_view name) {
  if (name == "coredns") return "dns";
  if (name == "traefik") return "ingress";
  if (name == "servicelb") return "load-balancer";
  return name == "metrics-server" ? "metrics" : name;
}

/// Returns the empty set for an unknown name.
component_set components_named(std::string_view name) {
  if (name == "control-plane") return control_plane_components;
  if (name == "worker") return worker_components;
  const auto* row = std::ranges::find(table, name, &component_info::name);
  return row == std::end(table) ? component_set{} : component_set{row->id};
}

} // namespace

std::span<const component_info> component_table() { return table; }

const component_info& info_of(component id) { return table[static_cast<std::size_t>(id)]; }

error_or<component_set> parse_components(std::string_view list, component_set allowed) {
  component_set out;
  for (const auto item : text::split(list, ',')) {
    const auto name = text::trim(item);
    if (name.empty()) continue;
    const auto named = components_named(allowed == replaceable_components ? from_k3s_name(name) : name);
    if (named.empty() || !allowed.has_all(named))
      return failure(fmt::format("\"{}\" is not one of: {}", name, text::replace_all(to_text(allowed), ",", ", ")));
    out = out | named;
  }
  return out;
}

component_set known_components(std::string_view list) {
  component_set out;
  for (const auto name : text::split(list, ','))
    out = out | components_named(name);
  return out;
}

std::string to_text(component_set components) {
  std::string out;
  for (const auto& row : table)
    if (components.has(row.id)) out.append(out.empty() ? "" : ",").append(row.name);
  return out;
}

} // namespace troupe::policies::cluster
