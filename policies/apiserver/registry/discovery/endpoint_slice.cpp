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

constexpr std::size_t endpoints_max = 1000, addresses_max = 100, ports_max = 20000, topology_max = 16, zones_max = 8,
                      nodes_max = 8;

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

void check_node_hints(report& out, const field_path& at, const json::object& endpoint) {
  auto* nodes = api::array_at(endpoint, {"hints", "forNodes"});
  if (nodes && nodes->size() > nodes_max) return out.too_many(at, nodes->size(), nodes_max);
  std::set<std::string_view> seen;
  for_each(nodes, [&](std::size_t i, const json::object& node) {
    auto entry = at[i];
    auto name = api::string_at(node, {"name"});
    if (!seen.insert(name).second) out.duplicate(entry / "name", name);
    out.invalid(entry / "name", name, is_dns_subdomain(name));
  });
}

void check_hints(report& out, const field_path& at, const json::object& endpoint) {
  auto* zones = api::array_at(endpoint, {"hints", "forZones"});
  if (zones && zones->size() > zones_max) return out.too_many(at, zones->size(), zones_max);
  std::set<std::string_view> seen;
  for_each(zones, [&](std::size_t i, const json::object& zone) {
    auto entry = at[i];
    auto name = api::string_at(zone, {"name"});
    if (!seen.insert(name).second) out.duplicate(entry / "name", name);
    out.invalid(entry / "name", name, is_label_value(name));
  });
}

void check_slice_endpoint(report& out, const field_path& at, const json::object& endpoint, std::string_view type) {
  auto addresses = at / "addresses";
  auto* list = api::array_at(endpoint, {"addresses"});
  if (!list || list->empty())
    out.required(addresses, "must contain at least 1 address");
  else if (list->size() > addresses_max)
    out.too_many(addresses, list->size(), addresses_max);
  for_each_string(
      list, [&](std::size_t i, std::string_view address) { check_slice_address(out, addresses[i], type, address); });
  auto node = api::string_at(endpoint, {"nodeName"}), host = api::string_at(endpoint, {"hostname"});
  if (!absent(endpoint, "nodeName")) out.invalid(at / "nodeName", node, is_dns_subdomain(node));
  auto* topology = api::object_at(endpoint, {"deprecatedTopology"});
  if (topology && topology->size() > topology_max)
    out.too_many(at / "deprecatedTopology", topology->size(), topology_max);
  check_labels(out, at / "deprecatedTopology", topology);
  if (!absent(endpoint, "hostname")) out.invalid(at / "hostname", host, is_dns_label(host));
  check_hints(out, at / "hints.forZones", endpoint);
  check_node_hints(out, at / "hints.forNodes", endpoint);
}

void check_endpoint_slice(report& out, const json::object& body) {
  constexpr field_path endpoints_at("endpoints"), ports_at("ports");
  auto type = api::string_at(body, {"addressType"});
  check_one_of(out, field_path("addressType"), type, {"FQDN", "IPv4", "IPv6"});
  auto *endpoints = api::array_at(body, {"endpoints"}), *ports = api::array_at(body, {"ports"});
  if (endpoints && endpoints->size() > endpoints_max)
    out.too_many(endpoints_at, endpoints->size(), endpoints_max);
  else
    for_each(endpoints, [&](std::size_t i, const json::object& endpoint) {
      check_slice_endpoint(out, endpoints_at[i], endpoint, type);
    });
  if (ports && ports->size() > ports_max) return out.too_many(ports_at, ports->size(), ports_max);
  std::set<std::string_view> names;
  for_each(ports, [&](std::size_t i, const json::object& port) {
    auto at = ports_at[i];
    auto name = api::string_at(port, {"name"}), protocol = api::string_at(port, {"appProtocol"});
    if (!name.empty()) out.invalid(at / "name", name, is_dns_label(name));
    if (!names.insert(name).second) out.duplicate(at / "name", name);
    check_one_of(out, at / "protocol", api::string_at(port, {"protocol"}), {"SCTP", "TCP", "UDP"});
    if (!absent(port, "appProtocol")) out.invalid(at / "appProtocol", protocol, is_qualified_name(protocol));
  });
}

void check_endpoint_slice_update(report& out, const json::object& body, const json::object& old) {
  check_immutable(out, field_path("addressType"), body.if_contains("addressType"), old.if_contains("addressType"));
}

void warn_endpoint_slice(texts& out, const change& c) {
  constexpr field_path endpoints("endpoints");
  if (c.creates() && api::string_at(c.body, {"addressType"}) == "FQDN")
    out.emplace_back("spec.addressType: FQDN endpoints are deprecated");
  for_each(api::array_at(c.body, {"endpoints"}), [&](std::size_t i, const json::object& endpoint) {
    auto at = endpoints[i];
    about_ips(out, at / "addresses", api::array_at(endpoint, {"addresses"}));
  });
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
