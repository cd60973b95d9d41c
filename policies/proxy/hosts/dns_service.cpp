#include "policies/proxy/hosts/dns_service.hpp"
#include "policies/api/editors/discovery_v1.hpp"
#include "policies/api/services/backends.hpp"
#include "policies/api/services/corefile.hpp"
#include "policies/api/services/serving_hosts.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/proxy/hosts/host_table.hpp"
#include <algorithm>
#include <charconv>

// A DNS server that is removed stays a terminating endpoint for 6 seconds, and responds for 6 more. Proxies do not
// delete conntrack entries to a former DNS endpoint at once, because that would lose responses in flight. They let idle
// entries expire, and delete the rest after 4 seconds.

namespace troupe::policies::traffic {

namespace {

namespace json = api::json;

struct server {
  std::string_view address;
  std::uint16_t port = 0;
  bool draining = false, live = true;
};

/// An older proxy prefers endpoints to its own DNS server, which host firewalls and NetworkPolicies may not allow. So
/// during an upgrade, endpoints appear only if some node depends on them.
bool may_publish(const host_table& hosts) {
  bool upgraded = true, needed = false;
  for (const auto& [address, each] : hosts.by_address) {
    upgraded = upgraded && each.upgraded;
    needed =
        needed || (each.running.has(component::kubelet) && !each.running.has_all({component::dns, component::proxy}));
  }
  return upgraded || needed;
}

std::vector<server> servers_of(const host_table& hosts, const host_reports& reports) {
  std::vector<server> out;
  for (const auto& [address, each] : hosts.by_address) {
    const auto text = reports.of(each, services::dns_port_annotation);
    std::uint16_t port = 0;
    std::from_chars(text.data(), text.data() + text.size(), port);
    // The API rejects a slice with a loopback address.
    if (const auto ip = services::parse_address(address); port != 0 && ip && !ip->loopback())
      out.push_back({address, port, !each.running.has(component::dns), each.live});
  }
  // If all servers seem lost, the fault is more likely in the controller's own links.
  if (std::ranges::any_of(out, &server::live)) std::erase_if(out, [](const auto& each) { return !each.live; });
  std::ranges::stable_sort(out, {}, &server::draining);
  out.resize(std::min(out.size(), dns_endpoints_max));
  return out;
}

json::object empty_slice(std::uint16_t port, text::ip_family family) {
  json::object out{{"apiVersion", "discovery.k8s.io/v1"}, {"kind", "EndpointSlice"}};
  const discoveryv1::endpoint_slice_editor slice(out);
  slice.metadata().set_namespace(dns_service_key.ns).set_name(dns_service_key.name + "-" + std::to_string(port));
  slice.metadata().set_in_labels(services::service_name_label, dns_service_key.name);
  slice.metadata().set_in_labels(services::slice_manager_label, services::builtin_dns_manager);
  slice.set_address_type(text::name_of(family));
  slice.add_to_ports().set_name("dns").set_protocol("UDP").set_port(port);
  slice.add_to_ports().set_name("dns-tcp").set_protocol("TCP").set_port(port);
  return out;
}

bool is_builtin(corev1::service service) {
  return service.spec().selector().empty() && std::ranges::all_of(service.metadata().managed_fields(), [](auto entry) {
           return entry.manager() == "kube-apiserver" || entry.manager() == "kube-controller-manager";
         });
}

bool same_member(const json::object& a, const json::object& b, std::string_view name) {
  const auto *x = a.if_contains(name), *y = b.if_contains(name);
  return x && y && api::semantically_equal(*x, *y);
}

} // namespace

json::object dns_service(std::string_view address) {
  json::object metadata{{"name", dns_service_key.name}, {"namespace", dns_service_key.ns}};
  metadata["labels"] = {
      {"k8s-app", "kube-dns"}, {"kubernetes.io/cluster-service", "true"}, {"kubernetes.io/name", "CoreDNS"}};
  json::object spec{{"type", "ClusterIP"}, {"clusterIP", address}};
  spec["ports"] = json::array{json::object{{"name", "dns"}, {"port", 53}, {"protocol", "UDP"}},
                              json::object{{"name", "dns-tcp"}, {"port", 53}, {"protocol", "TCP"}}};
  return {{"apiVersion", "v1"}, {"kind", "Service"}, {"metadata", std::move(metadata)}, {"spec", std::move(spec)}};
}

std::vector<json::object> dns_slices(const host_table& hosts, const host_reports& reports) {
  if (!may_publish(hosts)) return {};
  std::map<std::uint16_t, json::object> by_port;
  for (const auto& each : servers_of(hosts, reports)) {
    auto& slice = by_port[each.port];
    if (slice.empty()) slice = empty_slice(each.port, text::family_of(each.address));
    const auto endpoint = discoveryv1::endpoint_slice_editor(slice).add_to_endpoints();
    endpoint.add_to_addresses(each.address);
    endpoint.conditions().set_ready(!each.draining).set_serving(true).set_terminating(each.draining);
  }
  std::vector<json::object> out;
  out.reserve(by_port.size());
  for (auto& [port, slice] : by_port)
    out.push_back(std::move(slice));
  return out;
}

controllers::plan plan_dns_service(const api::object_ptr& service, const api::object_table& slices,
                                   const host_table& hosts, const host_reports& reports) {
  const bool disabled = hosts.disabled.has(component::dns);
  std::map<std::string_view, api::object_ptr> present;
  for (const auto& slice : slices.in_namespace(dns_service_key.ns))
    if (services::is_builtin_dns_slice(*slice)) present.emplace(slice->name(), slice);
  controllers::batch writes, deletions;
  if (service && !disabled && corev1::service(*service).spec().selector().empty())
    for (auto& slice : dns_slices(hosts, reports)) {
      const auto found = present.extract(api::string_at(slice, {"metadata", "name"}));
      if (!found)
        writes.push_back(controllers::create(slices_type, std::move(slice)));
      else if (const auto& body = found.mapped()->body();
               !same_member(body, slice, "endpoints") || !same_member(body, slice, "ports"))
        writes.push_back(controllers::update(slices_type, std::move(slice)));
    }
  for (const auto& [name, slice] : present)
    deletions.push_back(controllers::remove(slices_type, *slice));
  if (service && disabled && !service->deleting() && is_builtin(*service)) {
    deletions.push_back(controllers::remove(services_type, *service));
    deletions.back().resource_version = std::to_string(service->revision());
  }
  controllers::plan out;
  out.then(std::move(writes));
  out.then(std::move(deletions));
  return out;
}

controllers::plan plan_dns_settings(const api::object_ptr& config_map, const api::object_ptr& service,
                                    std::string_view cluster_domain) {
  constexpr std::size_t bytes_max = 128 << 10; // Half of the limit for all annotations of an object
  controllers::plan out;
  // A Service with a selector belongs to another DNS server.
  if (!service || !corev1::service(*service).spec().selector().empty()) return out;
  const auto* data = config_map ? api::object_at(config_map->body(), {"data"}) : nullptr;
  auto published = data ? json::object(*data, json::storage_ptr()) : json::object();
  if (auto* hosts = published.if_contains("hosts"); hosts && hosts->is_string())
    *hosts = services::with_wildcard_labels(hosts->get_string());
  const auto wanted = published.empty() ? std::string() : json::serialize(published);
  if (wanted == api::string_at(service->annotations(), {services::custom_dns_annotation})) return out;

  auto body = controllers::editable(*service);
  auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
  annotations.erase(services::custom_dns_annotation);
  if (!wanted.empty()) {
    const auto parsed =
        wanted.size() > bytes_max
            ? failure("the data is larger than 128 KiB")
            : services::parse_custom_dns(published, cluster_domain, corev1::service(*service).spec().cluster_ip());
    if (!parsed) {
      out.events.push_back({config_map, true, "InvalidDNSSettings", parsed.error().message()});
      return out;
    }
    annotations[services::custom_dns_annotation] = wanted;
  }
  auto write = controllers::update(services_type, std::move(body));
  if (config_map) write.on_success = {config_map, false, "DNSSettingsApplied", "Cluster DNS uses these settings"};
  out.then(std::move(write));
  return out;
}

controllers::plan plan_coredns_settings(const api::object_table& config_maps, const api::object_ptr& service) {
  controllers::plan out;
  if (!service || !corev1::service(*service).spec().selector().empty()) return out;
  json::object merged;
  api::object_ptr last;
  for (const auto* name : {"coredns", "coredns-custom"}) {
    const auto config_map = config_maps.find({dns_service_key.ns, name});
    const auto* data = config_map ? api::object_at(config_map->body(), {"data"}) : nullptr;
    if (data == nullptr) continue;
    last = config_map;
    for (const auto& entry : *data)
      merged[entry.key()] = entry.value();
    if (const auto warnings = services::parse_corefile(*data).warnings; !warnings.empty())
      out.events.push_back({config_map, true, "DNSSettingsIgnored", text::join(warnings, "; ")});
  }
  const auto wanted = merged.empty() ? std::string() : json::serialize(merged);
  if (wanted == api::string_at(service->annotations(), {services::corefile_annotation})) return {};
  if (wanted.size() > services::corefile_bytes_max) {
    out.events.push_back({last, true, "InvalidDNSSettings", "coredns and coredns-custom together exceed 100 KiB"});
    return out;
  }
  auto body = controllers::editable(*service);
  auto& annotations = api::ensure_object(body, {"metadata", "annotations"});
  annotations.erase(services::corefile_annotation);
  if (!wanted.empty()) annotations[services::corefile_annotation] = wanted;
  out.then(controllers::update(services_type, std::move(body)));
  return out;
}

} // namespace troupe::policies::traffic
