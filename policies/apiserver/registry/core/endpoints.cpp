#include "policies/api/views/core_v1.hpp"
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

void check_address(report& out, const field_path& at, const json::object& address) {
  auto ip = api::string_at(address, {"ip"});
  out.invalid_if_new(at / "ip", ip, is_ip(ip));
  check_name_unless_empty(out, at, address, "hostname", is_dns_label);
  check_name_if_present(out, at, address, "nodeName", is_dns_subdomain);
  check_ordinary_ip(out, at / "ip", ip);
}

void check_endpoint_port(report& out, const field_path& at, const json::object& port, bool named) {
  auto name = api::string_at(port, {"name"});
  if (named && name.empty())
    out.required(at / "name");
  else if (!name.empty())
    out.invalid(at / "name", name, is_dns_label(name));
  auto number = api::int_at(port, {"port"});
  out.invalid(at / "port", number, is_port_number(number));
  check_one_of(out, at / "protocol", api::string_at(port, {"protocol"}), {"SCTP", "TCP", "UDP"});
  check_name_if_present(out, at, port, "appProtocol", is_qualified_name);
}

void check_endpoints(report& out, const json::object& body) {
  constexpr field_path root("subsets");
  for (const auto& [at, subset] : objects_in(root, api::array_at(body, {"subsets"}))) {
    if (!has_items(subset, {"addresses"}) && !has_items(subset, {"notReadyAddresses"}))
      out.required(at, "must specify `addresses` or `notReadyAddresses`");
    for (auto name : {"addresses", "notReadyAddresses"})
      for (const auto& [address_at, address] : objects_in(at, subset, name))
        check_address(out, address_at, address);
    auto* ports = api::array_at(subset, {"ports"});
    for (const auto& [port_at, port] : objects_in(at / "ports", ports))
      check_endpoint_port(out, port_at, port, ports->size() > 1);
  }
}

void warn_endpoints(texts& out, const change& c) {
  constexpr field_path subsets("subsets");
  for (const auto& [one, subset] : objects_in(subsets, api::array_at(c.body, {"subsets"})))
    for (std::string_view list : {"addresses", "notReadyAddresses"})
      for (const auto& [at, address] : objects_in(one, subset, list))
        about_ip(out, at / "ip", api::string_at(address, {"ip"}));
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
