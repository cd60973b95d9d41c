#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/fields/core_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/service/service.hpp"
#include "policies/text/ip.hpp"

namespace troupe::policies::kinds {

namespace {

void set_endpoints(json::object& body) {
  each(body, "subsets", [](json::object& subset) {
    each(subset, "ports", [](json::object& port) { fill_blank(port, "protocol", "TCP"); });
  });
}

void check_address(report& out, const corev1::endpoint_address_field& address) {
  const auto ip = address.ip();
  out.invalid_if_new(ip, *ip, is_ip(*ip));
  check_name_unless_empty(out, address.hostname(), is_dns_label);
  check_name_if_present(out, address.node_name(), is_dns_subdomain);
  check_ordinary_ip(out, ip, *ip);
}

void check_endpoint_port(report& out, const corev1::endpoint_port_field& port, bool named) {
  if (named) check_required(out, port.name());
  check_name_unless_empty(out, port.name(), is_dns_label);
  out.invalid(port.port(), is_port_number(*port.port()));
  check_one_of(out, port.protocol(), {"SCTP", "TCP", "UDP"});
  check_name_if_present(out, port.app_protocol(), is_qualified_name);
}

void check_endpoints(report& out, const json::object& body) {
  for (const auto& subset : corev1::endpoints_field(body).subsets()) {
    if (subset.addresses().empty() && subset.not_ready_addresses().empty())
      out.required(subset, "must specify `addresses` or `notReadyAddresses`");
    for (const auto& field : {subset.addresses(), subset.not_ready_addresses()})
      for (const auto& address : field)
        check_address(out, address);
    const auto ports = subset.ports();
    for (const auto& port : ports)
      check_endpoint_port(out, port, ports.size() > 1);
  }
}

void warn_endpoints(texts& out, const change& c) {
  for (const auto& subset : corev1::endpoints_field(c.body).subsets())
    for (const auto& list : {subset.addresses(), subset.not_ready_addresses()})
      for (const auto& address : list)
        about_ip(out, address.ip(), *address.ip());
}

json::value endpoint_addresses(const row& r) {
  const auto subsets = corev1::endpoints(r.body).subsets();
  if (subsets.empty()) return "<none>";
  std::vector<std::string> out;
  for (const auto subset : subsets)
    for (const auto address : subset.addresses()) {
      const auto ip = address.ip();
      if (subset.ports().empty()) out.emplace_back(ip);
      for (const auto port : subset.ports())
        out.push_back(text::join_host_port(ip, port.port()));
    }
  return json::value(clipped(out, 3, ","));
}

constexpr column endpoints_columns[] = {
    name_column,
    {"Endpoints", "string", "", 0, "Addresses and ports that receive the traffic.", endpoint_addresses},
    age_column,
};

} // namespace

kind endpoints_kind() {
  return {.defaults = set_endpoints,
          .valid = {.always = check_endpoints},
          .warn = warn_endpoints,
          .columns = table_columns<endpoints_columns>};
}

} // namespace troupe::policies::kinds
