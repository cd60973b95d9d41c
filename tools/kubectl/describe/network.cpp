#include "tools/kubectl/describe/page.hpp"

namespace troupe::tools::kubectl {

namespace {

std::vector<item> slices_of(session& s, const std::string& ns, const std::string& service) {
  return related(s, builtin("discovery.k8s.io/v1", "EndpointSlice"), ns, "kubernetes.io/service-name=" + service);
}

/// The first three that are ready for the port of that name.
std::string endpoints_text(const std::vector<item>& slices, const std::string& port_name) {
  if (slices.empty()) return "<none>";
  words out;
  for (const auto& slice : slices) {
    const auto port = slice["ports"].item_with("name", port_name);
    for (const auto each : slice["endpoints"].items()) {
      const auto address = each["addresses"].item(0).text();
      if (each["conditions.ready"] == "false" || (!port && slice["ports"].size() != 0)) continue;
      out.push_back(!port ? address
                          : fmt::format("{}:{}", has(address, ":") ? "[" + address + "]" : address, port["port"]));
    }
  }
  constexpr std::size_t shown = 3;
  if (out.size() <= shown) return join(out, ",");
  return fmt::format("{} + {} more...", join({out.begin(), out.begin() + shown}, ","), out.size() - shown);
}

std::string backend_text(session& s, const std::string& ns, view backend) {
  if (const auto other = backend["resource"])
    return fmt::format("APIGroup: {}, Kind: {}, Name: {}", other["apiGroup"].text("<none>"), other["kind"],
                       other["name"]);
  const auto name = backend["service.name"].text();
  const bool by_number = static_cast<bool>(backend["service.port.number"]);
  const auto port = backend["service.port"][by_number ? "number" : "name"].text();
  try {
    const auto service = s.server().get(item{builtin("v1", "Service"), ns, name}.path());
    const auto entry = view(service)["spec.ports"].item_with(by_number ? "port" : "name", port);
    return fmt::format("{}:{} ({})", name, port, endpoints_text(slices_of(s, ns, name), entry["name"].text()));
  } catch (const failure& why) {
    return fmt::format("{}:{} (<error: {}>)", name, port, why.message);
  }
}

void write_peer(page& to, view peer) {
  for (const auto& [title, member] :
       {std::pair("NamespaceSelector", "namespaceSelector"), {"PodSelector", "podSelector"}})
    if (peer[member]) to.line(3, "{}: {}", title, selector_or(peer[member], ""));
  if (const auto block = peer["ipBlock"])
    to.line(3, "IPBlock:\n        CIDR: {}\n        Except: {}", block["cidr"], join(block["except"].texts(), ", "));
}

/// `direction` is "ingress" or "egress".
void write_traffic_rules(page& to, view spec, const std::string& direction) {
  const bool inwards = direction == "ingress";
  if (!contains(spec["policyTypes"].texts(), inwards ? "Ingress" : "Egress"))
    return to.line(1, "Not affecting {} traffic", direction);
  to.line(1, "Allowing {} traffic:", direction);
  const auto rules = spec[direction].items();
  if (rules.empty()) to.line(2, "<none> (Selected pods are isolated for {} connectivity)", direction);
  for (const auto& rule : rules) {
    if (&rule != &rules.front()) to.line(2, "----------");
    if (rule["ports"].size() == 0) to.line(2, "To Port: <any> (traffic allowed to all ports)");
    for (const auto each : rule["ports"].items()) {
      if (each["endPort"])
        to.line(2, "To Port Range: {}-{}/{}", each["port"], each["endPort"], each["protocol"].text("TCP"));
      else
        to.line(2, "To Port: {}/{}", each["port"].text("<nil>"), each["protocol"].text("TCP"));
    }
    const std::string side = inwards ? "From" : "To";
    if (rule[lower(side)].size() == 0)
      to.line(2, "{}: <any> (traffic not restricted by {})", side, inwards ? "source" : "destination");
    for (const auto peer : rule[lower(side)].items()) {
      to.line(2, "{}:", side);
      write_peer(to, peer);
    }
  }
}

void write_ports(page& to, int level, view ports) {
  to.line(level, "Ports:");
  to.table_head(level + 1, "Name\tPort\tProtocol");
  for (const auto each : ports.items())
    to.line(level + 1, "{}\t{}\t{}", each["name"].text("<unset>"), each["port"].text("<unset>"), each["protocol"]);
}

} // namespace

void describe_service(page& to, session& s, const item& what) {
  const auto spec = what["spec"];
  const auto joined = [&](const char* member) { return join(spec[member].texts(), ","); };
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.field(0, "Selector", or_else(pairs_text(spec["selector"]), "<none>"));
  to.field(0, "Type", spec["type"]);
  to.optional(0, "IP Family Policy", spec["ipFamilyPolicy"]);
  to.field(0, "IP Families", or_else(joined("ipFamilies"), "<none>"));
  to.field(0, "IP", spec["clusterIP"]);
  to.field(0, "IPs", or_else(joined("clusterIPs"), "<none>"));
  if (spec["externalIPs"]) to.field(0, "External IPs", joined("externalIPs"));
  to.optional(0, "Desired LoadBalancer IP", spec["loadBalancerIP"]);
  to.optional(0, "External Name", spec["externalName"]);
  words addresses;
  for (const auto each : what["status.loadBalancer.ingress"].items())
    addresses.push_back(each["ip"].text(each["hostname"].text()) +
                        (each["ipMode"] ? " (" + each["ipMode"].text() + ")" : ""));
  if (!addresses.empty()) to.field(0, "LoadBalancer Ingress", join(addresses, ", "));
  const auto slices = slices_of(s, what.ns, what.name);
  for (const auto port : spec["ports"].items()) {
    to.line(0, "Port:\t{}\t{}/{}", port["name"].text("<unset>"), port["port"], port["protocol"]);
    to.line(0, "TargetPort:\t{}/{}", port["targetPort"], port["protocol"]);
    if (port["nodePort"])
      to.line(0, "NodePort:\t{}\t{}/{}", port["name"].text("<unset>"), port["nodePort"], port["protocol"]);
    to.field(0, "Endpoints", endpoints_text(slices, port["name"].text()));
  }
  to.field(0, "Session Affinity", spec["sessionAffinity"]);
  to.optional(0, "External Traffic Policy", spec["externalTrafficPolicy"]);
  to.optional(0, "Internal Traffic Policy", spec["internalTrafficPolicy"]);
  to.optional(0, "HealthCheck NodePort", spec["healthCheckNodePort"]);
  if (spec["loadBalancerSourceRanges"]) to.field(0, "LoadBalancer Source Ranges", joined("loadBalancerSourceRanges"));
}

void describe_endpoints(page& to, session&, const item& what) {
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.line(0, "Subsets:");
  for (const auto subset : what["subsets"].items()) {
    for (const auto& [title, member] :
         {std::pair("Addresses", "addresses"), {"NotReadyAddresses", "notReadyAddresses"}})
      to.field(1, title, or_else(join(texts_at(subset[member], "ip"), ","), "<none>"));
    if (subset["ports"].size() != 0) write_ports(to, 1, subset["ports"]);
    to.line(0, "");
  }
}

void describe_endpoint_slice(page& to, session&, const item& what) {
  to.names(what.object);
  to.marks(0, what["metadata"]);
  to.field(0, "AddressType", what["addressType"]);
  if (what["ports"].size() == 0)
    to.line(0, "Ports: <unset>");
  else
    write_ports(to, 0, what["ports"]);
  to.line(0, "Endpoints:{}", what["endpoints"].size() == 0 ? " <none>" : "");
  for (const auto each : what["endpoints"].items()) {
    to.field(1, "- Addresses", or_else(join(each["addresses"].texts(), ", "), "<none>"));
    to.line(2, "Conditions:\n      Ready:\t{}", each["conditions.ready"].text("<unset>"));
    to.field(2, "Hostname", each["hostname"].text("<unset>"));
    if (each["targetRef"]) to.line(2, "TargetRef:\t{}/{}", each["targetRef.kind"], each["targetRef.name"]);
    to.field(2, "NodeName", each["nodeName"].text("<unset>"));
    to.field(2, "Zone", each["zone"].text("<unset>"));
  }
}

void describe_ingress(page& to, session& s, const item& what) {
  const auto spec = what["spec"];
  to.field(0, "Name", what.name);
  to.list(0, "Labels", pair_lines(what["metadata.labels"]));
  to.field(0, "Namespace", what.ns);
  std::set<std::string> addresses;
  for (const auto each : what["status.loadBalancer.ingress"].items())
    addresses.insert(each["ip"].text(each["hostname"].text()));
  to.field(0, "Address", join({addresses.begin(), addresses.end()}, ","));
  to.field(0, "Ingress Class", spec["ingressClassName"].text("<none>"));
  const auto usual = spec["defaultBackend"] ? backend_text(s, what.ns, spec["defaultBackend"]) : "<default>";
  to.field(0, "Default backend", usual);
  if (spec["tls"].size() != 0) to.line(0, "TLS:");
  for (const auto each : spec["tls"].items())
    to.line(1, "{} {}", each["secretName"] == "" ? "SNI routes" : each["secretName"].text() + " terminates",
            join(each["hosts"].texts(), ","));
  to.line(0, "Rules:");
  to.table_head(1, "Host\tPath\tBackends");
  bool any = false;
  for (const auto rule : spec["rules"].items()) {
    if (rule["http"]) to.line(1, "{}\t", rule["host"].text("*"));
    any = any || rule["http"];
    for (const auto each : rule["http.paths"].items())
      to.line(2, "\t{} \t{}", each["path"], backend_text(s, what.ns, each["backend"]));
  }
  if (!any) to.line(1, "*\t*\t{}", usual);
  to.annotations(0, what["metadata"]);
}

void describe_network_policy(page& to, session&, const item& what) {
  const auto created = split(long_time(what["metadata.creationTimestamp"]), ' ');
  to.names(what.object);
  to.field(0, "Created on",
           created.back() == "+0000"
               ? replace_all(replace_all(what["metadata.creationTimestamp"].text(), "T", " "), "Z", " +0000 UTC")
               : join(created, " "));
  to.marks(0, what["metadata"]);
  to.line(0, "Spec:\n  PodSelector:     {}",
          or_else(selector_query(what["spec.podSelector"]),
                  "<none> (Allowing the specific traffic to all pods in this namespace)"));
  write_traffic_rules(to, what["spec"], "ingress");
  write_traffic_rules(to, what["spec"], "egress");
  to.line(1, "Policy Types: {}", or_else(join(what["spec.policyTypes"].texts(), ", "), "<none>"));
}

} // namespace troupe::tools::kubectl
