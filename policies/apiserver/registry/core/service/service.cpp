#include "policies/apiserver/registry/core/service/service.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_service_port(json::object& port) {
  fill_blank(port, "protocol", "TCP");
  if ((zero(port, "targetPort") || blank(port, "targetPort")) && !absent(port, "port"))
    port["targetPort"] = json::value(port["port"]);
}

void set_affinity(json::object& spec) {
  fill_blank(spec, "sessionAffinity", "None");
  bool none = corev1::service_spec(spec).session_affinity() == "None";
  bool by_client = corev1::service_spec(spec).session_affinity() == "ClientIP";
  if (none) spec.erase("sessionAffinityConfig");
  if (!by_client || api::find(spec, {"sessionAffinityConfig", "clientIP", "timeoutSeconds"})) return;
  constexpr int three_hours = 10800;
  api::set_at(spec, {"sessionAffinityConfig", "clientIP", "timeoutSeconds"}, three_hours);
}

void set_service(json::object& body) {
  auto* spec = object_in(body, "spec");
  if (!spec) return;
  set_affinity(*spec);
  fill_blank(*spec, "type", "ClusterIP");
  each(*spec, "ports", set_service_port);
  const auto type = corev1::service_spec(spec).type();
  bool balanced = type == "LoadBalancer", on_nodes = type == "NodePort", clustered = type == "ClusterIP";
  if (balanced || on_nodes || (clustered && has_items(*spec, {"externalIPs"})))
    fill_blank(*spec, "externalTrafficPolicy", "Cluster");
  if (balanced || on_nodes || clustered) fill_absent(*spec, "internalTrafficPolicy", "Cluster");
  if (balanced) fill_absent(*spec, "allocateLoadBalancerNodePorts", true);
  if (!balanced) return;
  if (auto* status = object_in(body, "status"))
    if (auto* balancer = object_in(*status, "loadBalancer"))
      each(*balancer, "ingress", [](json::object& ingress) {
        if (!blank(ingress, "ip")) fill_absent(ingress, "ipMode", "VIP");
      });
}

constexpr std::string_view hints = "service.kubernetes.io/topology-aware-hints",
                           topology = "service.kubernetes.io/topology-mode";

void warn_service(texts& out, const change& c) {
  if (c.annotated(hints))
    out.push_back(fmt::format("annotation {} is deprecated, please use {} instead", hints, topology));
  const auto spec = corev1::service_field(c.body).spec();
  if (!spec) return;
  const auto type = spec.type(), ip = spec.cluster_ip(), balancer_ip = spec.load_balancer_ip();
  const auto external = spec.external_ips();
  bool has_external = !external.empty(), headless = type == "ClusterIP" && ip == "None",
       elsewhere = type == "ExternalName";
  if (!ip.empty() && ip != "None") about_ips(out, spec.cluster_ips(), spec.cluster_ips().if_array());
  if (headless) {
    if (!balancer_ip.empty()) out.emplace_back("spec.loadBalancerIP is ignored for headless services");
    if (has_external) out.emplace_back("spec.externalIPs is ignored for headless services");
    if (spec.session_affinity().value_or("None") != "None")
      out.emplace_back("spec.SessionAffinity is ignored for headless services");
  }
  about_ips(out, external, external.if_array());
  if (has_external && !headless && !elsewhere)
    out.emplace_back("spec.externalIPs is deprecated and may no longer be implemented in some clusters");
  about_ip(out, balancer_ip, *balancer_ip);
  for (const auto& cidr : spec.load_balancer_source_ranges())
    about_cidr(out, cidr, *cidr);
  if (elsewhere && has_external) out.emplace_back(R"(spec.externalIPs is ignored when spec.type is "ExternalName")");
  if (!elsewhere && !spec.external_name().empty())
    out.emplace_back(R"(spec.externalName is ignored when spec.type is not "ExternalName")");
}

json::value external_ips(const row& r) {
  const corev1::service service(r.body);
  const auto type = service.spec().type();
  if (type == "ExternalName") return json::value(service.spec().external_name());
  if (type != "LoadBalancer" && type != "ClusterIP" && type != "NodePort") return "<unknown>";
  std::set<std::string_view> ingress;
  if (type == "LoadBalancer")
    for (const auto entry : service.status().load_balancer().ingress())
      ingress.insert(non_empty_or(entry.ip(), entry.hostname()));
  ingress.erase("");
  std::vector<std::string_view> addresses(ingress.begin(), ingress.end());
  for (const auto ip : service.spec().external_ips())
    addresses.push_back(ip);
  if (addresses.empty()) return type == "LoadBalancer" ? "<pending>" : "<none>";
  return json::value(text::join(addresses, ","));
}

json::value cluster_ip(const row& r) {
  const auto ips = corev1::service_field(r.body).spec().cluster_ips();
  if (!ips.empty()) return json::value(scalar_text(ips[0].raw(), "<none>"));
  return text_or(r.body, {"spec", "clusterIP"}, "<none>");
}

json::value service_ports(const row& r) {
  std::vector<std::string> out;
  for (const auto& p : corev1::service_field(r.body).spec().ports()) {
    const auto number = p.port(), node = p.node_port();
    auto protocol = p.protocol().value_or("TCP");
    out.push_back(*node > 0 ? fmt::format("{}:{}/{}", *number, *node, protocol)
                            : fmt::format("{}/{}", *number, protocol));
  }
  return json::value(out.empty() ? "<none>" : text::join(out, ","));
}

constexpr column service_columns[] = {
    name_column,
    {"Type", "string", "", 0, "Type of the Service.",
     cell([](corev1::service service) { return service.spec().type(); })},
    {"Cluster-IP", "string", "", 0, "Virtual IP address inside the cluster.", cluster_ip},
    {"External-IP", "string", "", 0, "Addresses for clients outside the cluster.", external_ips},
    {"Port(s)", "string", "", 0, "Ports, node ports and protocols.", service_ports},
    age_column,
    {"Selector", "string", "", 1, "Label selector for the Service's pods.",
     cell([](corev1::service service) { return label_pairs(&service.spec().selector().document()); })},
};

} // namespace

kind service_kind() {
  return {.defaults = set_service,
          .valid = {.always = check_service,
                    .update = check_service_update,
                    .status = check_service_status,
                    .name = is_dns_label},
          .warn = warn_service,
          .columns = table_columns<service_columns>};
}

} // namespace troupe::policies::kinds
