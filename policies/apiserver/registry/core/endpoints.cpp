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
  auto ip = api::string_at(address, {"ip"}), host = api::string_at(address, {"hostname"}),
       node = api::string_at(address, {"nodeName"});
  out.invalid_if_new(at / "ip", ip, is_ip(ip));
  if (!host.empty()) out.invalid(at / "hostname", host, is_dns_label(host));
  if (!absent(address, "nodeName")) out.invalid(at / "nodeName", node, is_dns_subdomain(node));
  check_ordinary_ip(out, at / "ip", ip);
}

void check_endpoint_port(report& out, const field_path& at, const json::object& port, bool named) {
  auto name = api::string_at(port, {"name"});
  if (named && name.empty())
    out.required(at / "name");
  else if (!name.empty())
    out.invalid(at / "name", name, is_dns_label(name));
  auto number = api::int_at(port, {"port"});
  for (auto& message : is_port_number(number))
    out.invalid(at / "port", number, message);
  check_one_of(out, at / "protocol", api::string_at(port, {"protocol"}), {"SCTP", "TCP", "UDP"});
  if (auto protocol = api::string_at(port, {"appProtocol"}); !absent(port, "appProtocol"))
    out.invalid(at / "appProtocol", protocol, is_qualified_name(protocol));
}

void check_endpoints(report& out, const json::object& body) {
  constexpr field_path root("subsets");
  for_each(api::array_at(body, {"subsets"}), [&](std::size_t i, const json::object& subset) {
    auto at = root[i];
    bool any = false;
    for (auto name : {"addresses", "notReadyAddresses"})
      if (auto* list = api::array_at(subset, {name})) any |= !list->empty();
    if (!any) out.required(at, "must specify `addresses` or `notReadyAddresses`");
    for (auto name : {"addresses", "notReadyAddresses"}) {
      auto list = at / name;
      for_each(api::array_at(subset, {name}),
               [&](std::size_t k, const json::object& address) { check_address(out, list[k], address); });
    }
    auto ports_at = at / "ports";
    auto* ports = api::array_at(subset, {"ports"});
    for_each(ports, [&](std::size_t k, const json::object& port) {
      check_endpoint_port(out, ports_at[k], port, ports->size() > 1);
    });
  });
}

void warn_endpoints(texts& out, const change& c) {
  constexpr field_path subsets("subsets");
  for_each(api::array_at(c.body, {"subsets"}), [&](std::size_t i, const json::object& subset) {
    auto one = subsets[i];
    for (std::string_view list : {"addresses", "notReadyAddresses"}) {
      auto all = one / list;
      for_each(api::array_at(subset, {list}), [&](std::size_t k, const json::object& address) {
        auto at = all[k];
        about_ip(out, at / "ip", api::string_at(address, {"ip"}));
      });
    }
  });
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
