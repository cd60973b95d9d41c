#include "policies/api/views/discovery_v1.hpp"
#include "policies/apiserver/fields/discovery_v1.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/core/service/service.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

void set_endpoint_slice(json::object& body) {
  each(body, "ports", [](json::object& port) {
    fill_absent(port, "name", "");
    fill_absent(port, "protocol", "TCP");
  });
}

constexpr std::size_t endpoints_max = 1000, addresses_max = 100, ports_max = 20000, topology_max = 16, hints_max = 8;

void check_slice_address(report& out, const field_path& at, std::string_view type, std::string_view address) {
  if (type == "IPv4" || type == "IPv6") {
    auto wrong = is_ip(address);
    bool v6 = type == "IPv6";
    if (wrong.empty() && v6 && canonical_ip(address) != address)
      wrong.push_back(fmt::format("must be in canonical form ({})", shown(canonical_ip(address))));
    if (out.was_there(address)) return;
    out.invalid(at, address, wrong);
    if (!wrong.empty()) return;
    if (parse_ip(address)->v6 != v6)
      out.invalid(at, address, v6 ? "must be an IPv6 address" : "must be an IPv4 address");
    check_ordinary_ip(out, at, address);
  } else if (type == "FQDN") {
    auto name = address;
    if (name.empty()) return out.required(at);
    if (name.ends_with('.')) name.remove_suffix(1);
    auto wrong = is_dns_subdomain(name);
    out.invalid(at, address, wrong);
    if (wrong.empty() && name.find('.') == std::string_view::npos)
      out.invalid(at, address, "should be a domain with at least two segments separated by dots");
  }
}

template <class Hint> void check_hints(report& out, const list_field<Hint>& hints, name_rule rule) {
  if (!fits(out, hints, hints_max)) return;
  std::set<std::string_view> seen;
  for (const auto& hint : hints) {
    const auto name = hint.name();
    if (!seen.insert(*name).second) out.duplicate(name);
    check_format(out, name, rule);
  }
}

void check_slice_endpoint(report& out, const discoveryv1::endpoint_field& endpoint, std::string_view type) {
  const auto list = endpoint.addresses();
  if (list.empty()) out.required(list, "must contain at least 1 address");
  fits(out, list, addresses_max);
  for (const auto& address : list)
    check_slice_address(out, address, type, *address);
  check_name_if_present(out, endpoint.node_name(), is_dns_subdomain);
  const auto topology = endpoint.deprecated_topology();
  if (topology.document().size() > topology_max) out.too_many(topology, topology.document().size(), topology_max);
  check_labels(out, topology);
  check_name_if_present(out, endpoint.hostname(), is_dns_label);
  check_hints(out, endpoint.hints().for_zones(), is_label_value);
  check_hints(out, endpoint.hints().for_nodes(), is_dns_subdomain);
}

void check_endpoint_slice(report& out, const json::object& body) {
  const discoveryv1::endpoint_slice_field slice(body);
  const auto type = slice.address_type();
  check_one_of(out, type, {"FQDN", "IPv4", "IPv6"});
  const auto endpoints = slice.endpoints();
  const auto ports = slice.ports();
  if (fits(out, endpoints, endpoints_max))
    for (const auto& endpoint : endpoints)
      check_slice_endpoint(out, endpoint, *type);
  if (!fits(out, ports, ports_max)) return;
  std::set<std::string_view> names;
  for (const auto& port : ports) {
    const auto name = port.name();
    check_name_unless_empty(out, name, is_dns_label);
    if (!names.insert(*name).second) out.duplicate(name);
    check_one_of(out, port.protocol(), {"SCTP", "TCP", "UDP"});
    check_name_if_present(out, port.app_protocol(), is_qualified_name);
  }
}

void check_endpoint_slice_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, discoveryv1::endpoint_slice_field(body).address_type(),
                  discoveryv1::endpoint_slice_field(old).address_type());
}

void warn_endpoint_slice(texts& out, const change& c) {
  const discoveryv1::endpoint_slice_field slice(c.body);
  if (c.creates() && slice.address_type() == "FQDN")
    out.emplace_back("spec.addressType: FQDN endpoints are deprecated");
  for (const auto& endpoint : slice.endpoints())
    about_ips(out, endpoint.addresses(), endpoint.addresses().if_array());
}

json::value slice_ports(const row& r) {
  std::vector<std::string> out;
  for (const auto port : discoveryv1::endpoint_slice(r.body).ports())
    out.push_back(port.port() ? std::to_string(port.port().value_or(0)) : std::string(non_empty_or(port.name(), "*")));
  return json::value(out.empty() ? "<unset>" : clipped(out, 3, ","));
}

json::value slice_addresses(const row& r) {
  std::vector<std::string> out;
  for (const auto endpoint : discoveryv1::endpoint_slice(r.body).endpoints())
    for (const auto address : endpoint.addresses())
      out.emplace_back(address);
  return json::value(out.empty() ? "<unset>" : clipped(out, 3, ","));
}

constexpr column slice_columns[] = {
    name_column,
    {"AddressType", "string", "", 0, "Address type.",
     cell([](discoveryv1::endpoint_slice slice) { return slice.address_type(); })},
    {"Ports", "string", "", 0, "Ports on every endpoint.", slice_ports},
    {"Endpoints", "string", "", 0, "Addresses of the endpoints.", slice_addresses},
    age_column,
};

} // namespace

kind endpoint_slice_kind() {
  return {.defaults = set_endpoint_slice,
          .valid = {.always = check_endpoint_slice, .update = check_endpoint_slice_update},
          .warn = warn_endpoint_slice,
          .columns = table_columns<slice_columns>};
}

} // namespace troupe::policies::kinds
