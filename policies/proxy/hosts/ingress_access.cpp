#include "policies/proxy/hosts/ingress_access.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/proxy/interface/served_ingress.hpp"
#include "policies/proxy/interface/subnet.hpp"
#include "policies/proxy/network_policy/policy.hpp"
#include <algorithm>

namespace troupe::policies::traffic {

namespace {

/// The namespace and the labels that the pods of an ingress controller usually have.
struct controller_identity {
  std::string ns;
  api::json::object namespace_labels, pod_labels;

  [[nodiscard]] bool is_selected_by(const network_policy::pod_selection& peer) const {
    return (peer.ns.empty() ? peer.namespaces.matches(namespace_labels) : peer.ns == ns) &&
           peer.pods.matches(pod_labels);
  }
};

controller_identity identity_in(const std::string& ns, api::json::object pod_labels, const ingress_access_view& view) {
  if (const auto existing = view.namespaces.find({"", ns})) return {ns, existing->labels(), std::move(pod_labels)};
  // The controller's namespace is usually missing. Helm and the controller's manifests would give it these labels.
  api::json::object labels;
  for (const auto* key : {"kubernetes.io/metadata.name", "name", "app.kubernetes.io/name"})
    labels[key] = ns;
  return {ns, std::move(labels), std::move(pod_labels)};
}

std::vector<controller_identity> replaced_controllers(const ingress_access_view& view) {
  const auto classes = view.classes.in_namespace("");
  const auto chart_labels = [](std::string_view name, std::string_view instance) {
    return api::json::object{{"app.kubernetes.io/name", name},
                             {"app.kubernetes.io/instance", instance},
                             {"app.kubernetes.io/component", "controller"}};
  };
  std::vector<controller_identity> out;
  if (ingress::serves_class(ingress::nginx_class, classes))
    out.push_back(identity_in("ingress-nginx", chart_labels("ingress-nginx", "ingress-nginx"), view));
  if (ingress::serves_class("traefik", classes))
    for (const std::string ns : {"kube-system", "traefik"})
      out.push_back(identity_in(ns, chart_labels("traefik", "traefik-" + ns), view));
  return out;
}

bool admits_proxy(const network_policy::policy_rule& rule, std::string_view ns, const ingress_access_view& view) {
  if (rule.pods.empty()) return false;
  const auto own = identity_in("kube-system", {{"troupe.dev/component", "ingress"}}, view);
  const auto names_label = [&](const auto& peer) {
    return own.is_selected_by(peer) && !peer.pods.matches(api::json::object());
  };
  if (std::ranges::any_of(rule.pods, names_label)) return true;
  auto identities = replaced_controllers(view);
  identities.push_back(own);
  const auto is_selected = [&](const controller_identity& identity) {
    // A policy for the pods of its own namespace is about real pods, even in kube-system.
    return std::ranges::any_of(rule.pods, [&](auto& peer) { return peer.ns.empty() && identity.is_selected_by(peer); });
  };
  return std::ranges::any_of(identities, is_selected) &&
         std::ranges::any_of(view.ingresses.in_namespace(ns),
                             [&](const auto& each) { return ingress::is_served(*each, view.classes); });
}

/// Returns the TCP ports on which the policy admits the proxy, where no entry means all ports.
std::optional<api::json::array> admitted_ports(const api::object& source, const ingress_access_view& view) {
  const auto rules = network_policy::read_policy(source).rules[network_policy::inbound];
  if (!rules) return std::nullopt;
  api::json::array out;
  for (const auto& rule : *rules) {
    if (!admits_proxy(rule, source.ns(), view)) continue;
    if (rule.any_port) return api::json::array();
    for (const auto& named : rule.named_ports)
      if (named.transport == network_policy::protocol::tcp)
        out.push_back(api::json::object{{"protocol", "TCP"}, {"port", named.name}});
    const auto numbered = rule.ports.find(network_policy::protocol::tcp);
    if (numbered == rule.ports.end()) continue;
    for (const auto& [first, last] : numbered->second)
      out.push_back(api::json::object{{"protocol", "TCP"}, {"port", std::max(first, 1U)}, {"endPort", last}});
  }
  return out.empty() ? std::nullopt : std::optional(std::move(out));
}

std::set<std::string> all_proxy_cidrs(const ingress_access_view& view) {
  std::set<std::string> out;
  std::set<std::string_view> machines;
  for (const auto& [address, each] : view.hosts.by_address)
    if (each.running.has(component::ingress) && services::parse_address(address)) {
      machines.insert(address);
      out.insert(host_cidr(address));
    }
  for (const auto& node : view.nodes)
    if (machines.contains(services::machine_address(*node)))
      out.merge(proxy_source_cidrs(*node, !view.hosts.disabled.has(component::network)));
  return out;
}

} // namespace

std::set<std::string> proxy_source_cidrs(const api::object& node, bool has_builtin_network) {
  std::set<std::string> out;
  for (const auto address : {services::machine_address(node), services::secondary_address(node)})
    if (services::parse_address(address)) out.insert(host_cidr(address));
  // Other network plugins may give these addresses to pods.
  const bool has_flannel = node.annotations().contains("flannel.alpha.coreos.com/backend-type");
  if (!has_builtin_network && !has_flannel) return out;
  for (const auto cidr : corev1::node(node).spec().pod_cidrs())
    if (const auto range = network::parse_subnet(cidr))
      out.insert(host_cidr((has_builtin_network ? range->first_host() : range->base).to_string()));
  return out;
}

controllers::plan plan_ingress_access(const ingress_access_view& view, const api::object_key& key) {
  return plan_companion(ingress_companion, view.policies, key, [&](const api::object& source, auto spec) {
    auto ports = admitted_ports(source, view);
    const auto cidrs = ports ? all_proxy_cidrs(view) : std::set<std::string>();
    // A rule without peers would admit every address.
    if (!ports || cidrs.empty()) return false;
    spec.add_to_policy_types("Ingress");
    const auto rule = spec.add_to_ingress();
    if (!ports->empty()) rule.document()["ports"] = std::move(*ports);
    for (const auto& cidr : cidrs)
      rule.add_to_from().ip_block().set_cidr(cidr);
    return true;
  });
}

} // namespace troupe::policies::traffic
