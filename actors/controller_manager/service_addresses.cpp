#include "policies/controller_manager/service_cidr/service_addresses.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"

namespace troupe::actors::controller {

namespace {

const api::group_resource addressed_services{"", "services"};
/// Keys are those of Services, of IPAddresses, and with this before their name those of ServiceCIDRs.
constexpr std::string_view service_range_mark = "range/";

void service_address_keys(const api::group_resource& type, const informer::change& c, const tables& view,
                          const enqueue& add) {
  namespace strategy = policies::strategy;
  auto address_of = [](const object_handle& service) {
    return service ? corev1::service(*service).spec().cluster_ip() : std::string_view();
  };
  if (type == addressed_services) {
    if (c.after) add(c.after->key());
    if (address_of(c.before).empty() || address_of(c.before) == address_of(c.after)) return;
    add({"", std::string(address_of(c.before))});
  } else if (type == strategy::addresses_type) {
    if (c.after) return add(c.after->key());
    if (strategy::is_of_service(c.before->body()))
      add(strategy::parent_of(*c.before));
    else
      for (auto& service : view.of(addressed_services))
        if (address_of(service) == c.before->name()) add(service->key());
  }
  // A range that is deleted waits for addresses to go, or for another range.
  for (auto& range : view.of(strategy::ranges_type))
    if (range->deleting() || type == strategy::ranges_type)
      add({"", std::string(service_range_mark).append(range->name())});
}

} // namespace

binding service_addresses() {
  namespace strategy = policies::strategy;
  return {.name = "service-cidr",
          .types = {addressed_services, strategy::addresses_type, strategy::ranges_type},
          .keys = service_address_keys,
          .plan = [](const tables& view, const api::object_key& key, api::time_point now) {
            controllers::service_addresses_view v{view.of(addressed_services), view.of(strategy::addresses_type),
                                                  view.of(strategy::ranges_type)};
            if (!key.ns.empty()) return controllers::plan_address_of_service(v, key);
            if (!key.name.starts_with(service_range_mark)) return controllers::plan_ip_address(v, key);
            return controllers::plan_service_range(v, {"", key.name.substr(service_range_mark.size())}, now);
          }};
}

} // namespace troupe::actors::controller
