#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/api/view.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"

namespace troupe::policies::strategy {

namespace {

constexpr std::string_view manager_label = "ipaddress.kubernetes.io/managed-by", allocator_name = "ipallocator.k8s.io";

/// One without a condition counts as ready, as the controller may not have seen it yet.
bool is_ready_range(const api::object& range) {
  for (auto& each : api::list_at(range.status(), {"conditions"}))
    if (api::string_at(each, {"type"}) == "Ready" && api::string_at(each, {"status"}) != "True") return false;
  return !range.deleting();
}

} // namespace

api::json::object address_object(const api::object& service, const text::ip_address& address) {
  api::json::object out{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "IPAddress"}};
  api::ensure_object(out, {"metadata"})["name"] = address.to_string();
  auto& labels = api::ensure_object(out, {"metadata", "labels"});
  labels["ipaddress.kubernetes.io/ip-family"] = text::name_of(address.family());
  labels[manager_label] = allocator_name;
  api::ensure_object(out, {"spec"})["parentRef"] =
      api::json::object{{"group", ""}, {"resource", "services"}, {"namespace", service.ns()}, {"name", service.name()}};
  return out;
}

bool is_of_service(const api::json::object& address) {
  return api::string_at(address, {"metadata", "labels", manager_label}) == allocator_name &&
         api::string_at(address, {"spec", "parentRef", "group"}).empty() &&
         api::string_at(address, {"spec", "parentRef", "resource"}) == "services";
}

api::object_key parent_of(const api::object& address) {
  return {std::string(api::string_at(address.spec(), {"parentRef", "namespace"})),
          std::string(api::string_at(address.spec(), {"parentRef", "name"}))};
}

bool service_cidr_contains(const api::object& service_cidr, const text::ip_address& address) {
  for (const auto cidr : api::string_list(service_cidr.spec().if_contains("cidrs")))
    if (const auto range = text::parse_cidr(cidr); range && range->contains(address)) return true;
  return false;
}

void hold_address(service_allocations& held, const api::object& address) {
  if (is_of_service(address.body())) return;
  api::json::object holder;
  api::ensure_object(holder, {"spec"})["clusterIP"] = address.name();
  held.add(holder);
}

bool is_held(const service_allocations& held, std::string_view address) {
  auto parsed = services::parse_address(address);
  return parsed && held.holds_address(*parsed);
}

service_network with_ranges(service_network network, const std::vector<api::object_ptr>& ranges) {
  for (const auto& range : ranges) {
    if (!is_ready_range(*range)) continue;
    for (const auto cidr : api::string_list(range->spec().if_contains("cidrs")))
      if (const auto parsed = service_network::parse(cidr)) network.additional.push_back(parsed->cidrs.front());
  }
  return network;
}

} // namespace troupe::policies::strategy
