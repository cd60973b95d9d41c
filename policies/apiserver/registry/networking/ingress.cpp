#include "policies/api/views/networking_v1.hpp"
#include "policies/apiserver/fields/networking_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/networking/object_reference.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

constexpr std::string_view nothing;

void check_service_backend(report& out, const networkingv1::ingress_backend_field& backend) {
  const auto port = backend.service().port();
  check_required_name(out, backend.service().name(), is_dns_label);
  if (!port.name().empty() && port.number() != 0)
    out.invalid(backend, nothing, "cannot set both port name & port number");
  else if (!port.name().empty())
    check_format(out, port.name(), is_port_name);
  else if (port.number() != 0)
    out.invalid(port.number(), is_port_number(*port.number()));
  else
    out.required(backend, "port name or number is required");
}

void check_backend(report& out, const networkingv1::ingress_backend_field& backend) {
  if (backend.service() && backend.resource())
    out.invalid(backend, nothing, "cannot set both resource and service backends");
  else if (backend.resource())
    check_reference(out, backend.resource());
  else if (backend.service())
    check_service_backend(out, backend);
  else
    out.invalid(backend, nothing, "resource or service backend is required");
}

void check_path(report& out, const networkingv1::http_ingress_path_field& entry) {
  const auto type = entry.path_type(), path = entry.path();
  const auto text = *path;
  if (!type.is_set()) return out.required(type, "pathType must be specified");
  if (type == "Exact" || type == "Prefix") {
    if (!text.starts_with('/')) out.invalid(path, "must be an absolute path");
    for (const std::string_view part : {"//", "/./", "/../", "%2f", "%2F"})
      if (text.find(part) != text.npos) out.invalid(path, fmt::format("must not contain '{}'", part));
    for (const std::string_view end : {"/..", "/."})
      if (text.ends_with(end)) out.invalid(path, fmt::format("cannot end with '{}'", end));
  } else if (type == "ImplementationSpecific") {
    if (!text.empty() && !text.starts_with('/')) out.invalid(path, "must be an absolute path");
  } else {
    out.not_supported(type, *type, {"Exact", "ImplementationSpecific", "Prefix"});
  }
  check_backend(out, entry.backend());
}

messages host_messages(std::string_view host) {
  return host.find('*') != std::string_view::npos ? is_wildcard_subdomain(host) : is_dns_subdomain(host);
}

void check_rules(report& out, const networkingv1::ingress_spec_field& spec) {
  for (const auto& rule : spec.rules()) {
    if (const auto host = rule.host(); !host.empty()) {
      if (parse_ip(*host)) out.invalid(host, "must be a DNS name, not an IP address");
      check_format(out, host, host_messages);
    }
    const auto paths = rule.http().paths();
    if (rule.http() && paths.empty()) out.required(paths);
    for (const auto& path : paths)
      check_path(out, path);
  }
}

void check_ingress(report& out, const json::object& body) {
  const auto spec = networkingv1::ingress_field(body).spec();
  const auto backend = spec.default_backend();
  if (spec.rules().empty() && !backend)
    out.invalid(spec, spec.rules().raw(), "either `defaultBackend` or `rules` must be specified");
  if (backend) check_backend(out, backend);
  check_rules(out, spec);
  for (const auto& entry : spec.tls()) {
    for (const auto& host : entry.hosts())
      check_format(out, host, host_messages);
    check_name_unless_empty(out, entry.secret_name(), is_dns_subdomain);
  }
  check_name_if_present(out, spec.ingress_class_name(), is_dns_subdomain);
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
  for (const auto& entry : networkingv1::ingress_field(body).status().load_balancer().ingress()) {
    const auto ip = entry.ip(), host = entry.hostname();
    if (!ip.empty()) out.invalid_if_new(ip, *ip, is_ip(*ip));
    if (host.empty()) continue;
    check_format(out, host, is_dns_subdomain);
    if (parse_ip(*host)) out.invalid(host, "must be a DNS name, not an IP address");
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
     cell([](networkingv1::ingress ingress) { return ingress.spec().tls().empty() ? "80" : "80, 443"; })},
    age_column,
};

} // namespace

kind ingress_kind() {
  return {.valid = {.always = check_ingress, .status = check_ingress_status, .create = check_ingress_create},
          .warn = warn_ingress,
          .columns = table_columns<ingress_columns>};
}

} // namespace troupe::policies::kinds
