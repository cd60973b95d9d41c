#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/apiserver/strategy/service_allocator.hpp"

namespace troupe::policies::strategy {

namespace {

constexpr std::string_view manager_label = "ipaddress.kubernetes.io/managed-by", allocator_name = "ipallocator.k8s.io";

/// Its IPv4 range. One without a condition counts as ready, as the controller may not have seen it yet.
std::optional<service_network> ready_network(const api::object& range) {
  auto* cidrs = api::array_at(range.spec(), {"cidrs"});
  if (range.deleting() || !cidrs) return std::nullopt;
  if (auto* conditions = api::array_at(range.status(), {"conditions"}))
    for (auto& each : *conditions)
      if (api::string_at(each, {"type"}) == "Ready" && api::string_at(each, {"status"}) != "True") return std::nullopt;
  for (auto& each : *cidrs)
    if (auto parsed = each.is_string() ? service_network::parse(each.get_string()) : std::nullopt) return parsed;
  return std::nullopt;
}

} // namespace

api::json::object address_object(const api::object& service) {
  api::json::object out{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "IPAddress"}};
  api::ensure_object(out, {"metadata"})["name"] = api::string_at(service.spec(), {"clusterIP"});
  auto& labels = api::ensure_object(out, {"metadata", "labels"});
  labels["ipaddress.kubernetes.io/ip-family"] = "IPv4";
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

void hold_address(service_allocations& held, const api::object& address) {
  if (is_of_service(address.body())) return;
  api::json::object holder;
  api::ensure_object(holder, {"spec"})["clusterIP"] = address.name();
  held.add(holder);
}

bool is_held(const service_allocations& held, std::string_view address) {
  auto parsed = parse_service_address(address);
  return parsed && held.holds_address(*parsed);
}

std::optional<api::result<void>> allocate_in_ranges(api::json::object& body, const api::json::object* old,
                                                    const service_allocations& held, service_network network,
                                                    const std::vector<api::object_ptr>& ranges,
                                                    const random_source& random, const address_rules& rules) {
  std::string wanted(api::string_at(body, {"spec", "clusterIP"}));
  if (auto* list = api::array_at(body, {"spec", "clusterIPs"}); wanted.empty() && list && !list->empty())
    if (auto* first = list->front().if_string()) wanted = *first;
  auto address = parse_service_address(wanted);
  std::optional<api::result<void>> refusal;
  for (auto& range : ranges) {
    auto ready = ready_network(*range);
    if (!ready || (address && (*address ^ ready->base) >> (32 - ready->prefix) != 0)) continue;
    network.base = ready->base;
    network.prefix = ready->prefix;
    auto tried = body;
    auto done = allocate_service(tried, old, held, network, random, rules);
    if (done) {
      body = std::move(tried);
      return done;
    }
    refusal = std::move(done);
  }
  return refusal;
}

} // namespace troupe::policies::strategy
