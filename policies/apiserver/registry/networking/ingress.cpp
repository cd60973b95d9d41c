#include "policies/api/views/networking_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/networking/object_reference.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

constexpr std::string_view nothing;

void check_service_backend(report& out, const field_path& at, const json::object& service) {
  auto service_at = at / "service";
  auto port_at = service_at / "port";
  auto port = api::string_at(service, {"port", "name"});
  auto number = api::int_at(service, {"port", "number"});
  check_required_name(out, service_at / "name", api::string_at(service, {"name"}), is_dns_label);
  if (!port.empty() && number != 0)
    out.invalid(at, nothing, "cannot set both port name & port number");
  else if (!port.empty())
    out.invalid(port_at / "name", port, is_port_name(port));
  else if (number != 0)
    out.invalid(port_at / "number", number, is_port_number(number));
  else
    out.required(at, "port name or number is required");
}

void check_backend(report& out, const field_path& at, const json::object& backend) {
  auto *service = api::object_at(backend, {"service"}), *resource = api::object_at(backend, {"resource"});
  if (service && resource)
    out.invalid(at, nothing, "cannot set both resource and service backends");
  else if (resource)
    check_reference(out, at / "resource", *resource);
  else if (service)
    check_service_backend(out, at, *service);
  else
    out.invalid(at, nothing, "resource or service backend is required");
}

void check_path(report& out, const field_path& at, const json::object& path) {
  auto type = api::string_at(path, {"pathType"}), text = api::string_at(path, {"path"});
  if (absent(path, "pathType")) return out.required(at / "pathType", "pathType must be specified");
  if (type == "Exact" || type == "Prefix") {
    if (!text.starts_with('/')) out.invalid(at / "path", text, "must be an absolute path");
    if (!text.empty()) {
      for (std::string_view part : {"//", "/./", "/../", "%2f", "%2F"})
        if (text.find(part) != std::string_view::npos)
          out.invalid(at / "path", text, fmt::format("must not contain '{}'", part));
      for (std::string_view end : {"/..", "/."})
        if (text.ends_with(end)) out.invalid(at / "path", text, fmt::format("cannot end with '{}'", end));
    }
  } else if (type == "ImplementationSpecific") {
    if (!text.empty() && !text.starts_with('/')) out.invalid(at / "path", text, "must be an absolute path");
  } else {
    out.not_supported(at / "pathType", type, {"Exact", "ImplementationSpecific", "Prefix"});
  }
  check_backend(out, at / "backend", object_or_empty(path, {"backend"}));
}

messages host_messages(std::string_view host) {
  return host.find('*') != std::string_view::npos ? is_wildcard_subdomain(host) : is_dns_subdomain(host);
}

void check_rules(report& out, const json::object& spec) {
  for (const auto& [at, rule] : objects_in(spec_at, spec, "rules")) {
    auto host = api::string_at(rule, {"host"});
    if (!host.empty()) {
      if (parse_ip(host)) out.invalid(at / "host", host, "must be a DNS name, not an IP address");
      out.invalid(at / "host", host, host_messages(host));
    }
    auto* http = api::object_at(rule, {"http"});
    if (!http) continue;
    auto paths_at = at / "http.paths";
    auto* paths = api::array_at(*http, {"paths"});
    if (!paths || paths->empty()) out.required(paths_at);
    for (const auto& [path_at, path] : objects_in(paths_at, paths))
      check_path(out, path_at, path);
  }
}

void check_ingress(report& out, const json::object& body) {
  auto& spec = spec_of(body);
  auto* backend = api::object_at(spec, {"defaultBackend"});
  if (!has_items(spec, {"rules"}) && !backend)
    out.invalid(spec_at, spec.if_contains("rules"), "either `defaultBackend` or `rules` must be specified");
  if (backend) check_backend(out, spec_at / "defaultBackend", *backend);
  check_rules(out, spec);
  for (const auto& [at, entry] : objects_in(spec_at, spec, "tls")) {
    for (const auto& [host_at, host] : strings_in(at, entry, "hosts"))
      out.invalid(host_at, host, host_messages(host));
    check_name_unless_empty(out, at, entry, "secretName", is_dns_subdomain);
  }
  check_name_if_present(out, spec_at, spec, "ingressClassName", is_dns_subdomain);
}

void check_ingress_create(report& out, const json::object& body) {
  constexpr std::string_view key = "kubernetes.io/ingress.class";
  constexpr field_path annotations("metadata.annotations");
  auto* name = api::find(body, {"spec", "ingressClassName"});
  auto* older = api::find(body, {"metadata", "annotations", key});
  if (name && older && *name != *older)
    out.invalid(annotations.key(key), older, "must match `ingressClassName` when both are specified");
}

void check_ingress_status(report& out, const json::object& body, const json::object&) {
  constexpr field_path list("status.loadBalancer.ingress");
  for (const auto& [at, entry] : objects_in(list, api::array_at(body, {"status", "loadBalancer", "ingress"}))) {
    auto ip = api::string_at(entry, {"ip"}), host = api::string_at(entry, {"hostname"});
    if (!ip.empty()) out.invalid_if_new(at / "ip", ip, is_ip(ip));
    if (host.empty()) continue;
    out.invalid(at / "hostname", host, is_dns_subdomain(host));
    if (parse_ip(host)) out.invalid(at / "hostname", host, "must be a DNS name, not an IP address");
  }
}

void warn_ingress(texts& out, const change& c) {
  constexpr std::string_view key = "kubernetes.io/ingress.class";
  if (c.creates() && c.annotated(key) && absent(c.spec(), "ingressClassName"))
    out.push_back(fmt::format("annotation \"{}\" is deprecated, please use 'spec.ingressClassName' instead", key));
}

json::value ingress_hosts(const row& r) {
  std::vector<std::string> hosts;
  for (const auto rule : networkingv1::ingress(r.body).spec().rules())
    if (!rule.host().empty()) hosts.emplace_back(rule.host());
  return json::value(hosts.empty() ? "*" : clipped(hosts, 3, ","));
}

json::value ingress_addresses(const row& r) {
  std::set<std::string_view> out;
  for (const auto entry : networkingv1::ingress(r.body).status().load_balancer().ingress())
    out.insert(non_empty_or(entry.ip(), entry.hostname()));
  out.erase("");
  return json::value(text::join(out, ","));
}

constexpr column ingress_columns[] = {
    name_column,
    {"Class", "string", "", 0, "IngressClass, which selects the controller.",
     cell([](networkingv1::ingress ingress) { return non_empty_or(ingress.spec().ingress_class_name(), "<none>"); })},
    {"Hosts", "string", "", 0, "Hostnames that the rules match.", ingress_hosts},
    {"Address", "string", "", 0, "Addresses for clients.", ingress_addresses},
    {"Ports", "string", "", 0, "Ports for clients.",
     [](const row& r) -> json::value { return count_at(r.body, {"spec", "tls"}) > 0 ? "80, 443" : "80"; }},
    age_column,
};

} // namespace

kind ingress_kind() {
  return {.valid = {.always = check_ingress, .status = check_ingress_status, .create = check_ingress_create},
          .warn = warn_ingress,
          .columns = table_columns<ingress_columns>};
}

} // namespace troupe::policies::kinds
