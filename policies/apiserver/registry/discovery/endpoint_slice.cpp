#include "policies/api/views/discovery_v1.hpp"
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

void check_hints(report& out, const field_path& list, const json::array* hints, name_rule rule) {
  if (!fits(out, list, hints, hints_max)) return;
  std::set<std::string_view> seen;
  for (const auto& [at, hint] : objects_in(list, hints)) {
    auto name = api::string_at(hint, {"name"});
    if (!seen.insert(name).second) out.duplicate(at / "name", name);
    out.invalid(at / "name", name, rule(name));
  }
}

void check_slice_endpoint(report& out, const field_path& at, const json::object& endpoint, std::string_view type) {
  auto addresses = at / "addresses";
  auto* list = api::array_at(endpoint, {"addresses"});
  if (!list || list->empty())
    out.required(addresses, "must contain at least 1 address");
  else if (list->size() > addresses_max)
    out.too_many(addresses, list->size(), addresses_max);
  for (const auto& [address_at, address] : strings_in(addresses, list))
    check_slice_address(out, address_at, type, address);
  check_name_if_present(out, at, endpoint, "nodeName", is_dns_subdomain);
  auto* topology = api::object_at(endpoint, {"deprecatedTopology"});
  if (topology && topology->size() > topology_max)
    out.too_many(at / "deprecatedTopology", topology->size(), topology_max);
  check_labels(out, at / "deprecatedTopology", topology);
  check_name_if_present(out, at, endpoint, "hostname", is_dns_label);
  check_hints(out, at / "hints.forZones", api::array_at(endpoint, {"hints", "forZones"}), is_label_value);
  check_hints(out, at / "hints.forNodes", api::array_at(endpoint, {"hints", "forNodes"}), is_dns_subdomain);
}

void check_endpoint_slice(report& out, const json::object& body) {
  constexpr field_path endpoints_at("endpoints"), ports_at("ports");
  auto type = api::string_at(body, {"addressType"});
  check_one_of(out, field_path("addressType"), type, {"FQDN", "IPv4", "IPv6"});
  auto *endpoints = api::array_at(body, {"endpoints"}), *ports = api::array_at(body, {"ports"});
  if (fits(out, endpoints_at, endpoints, endpoints_max))
    for (const auto& [endpoint_at, endpoint] : objects_in(endpoints_at, endpoints))
      check_slice_endpoint(out, endpoint_at, endpoint, type);
  if (!fits(out, ports_at, ports, ports_max)) return;
  std::set<std::string_view> names;
  for (const auto& [at, port] : objects_in(ports_at, ports)) {
    auto name = api::string_at(port, {"name"});
    if (!name.empty()) out.invalid(at / "name", name, is_dns_label(name));
    if (!names.insert(name).second) out.duplicate(at / "name", name);
    check_one_of(out, at / "protocol", api::string_at(port, {"protocol"}), {"SCTP", "TCP", "UDP"});
    check_name_if_present(out, at, port, "appProtocol", is_qualified_name);
  }
}

void check_endpoint_slice_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, field_path("addressType"), body.if_contains("addressType"), old.if_contains("addressType"));
}

void warn_endpoint_slice(texts& out, const change& c) {
  constexpr field_path endpoints("endpoints");
  if (c.creates() && api::string_at(c.body, {"addressType"}) == "FQDN")
    out.emplace_back("spec.addressType: FQDN endpoints are deprecated");
  for (const auto& [at, endpoint] : objects_in(endpoints, api::array_at(c.body, {"endpoints"})))
    about_ips(out, at / "addresses", api::array_at(endpoint, {"addresses"}));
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
