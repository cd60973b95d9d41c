#include "policies/controller_manager/endpoints/service_backends.hpp"
#include "actors/controller_manager/bindings.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/services/cluster_ips.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/interface/service_ranges.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/endpoints/endpoint_slices.hpp"
#include "policies/controller_manager/endpoints/endpoints.hpp"
#include "policies/controller_manager/endpoints/mirrored_endpoints.hpp"
#include "policies/controller_manager/service_cidr/service_addresses.hpp"
#include <algorithm>
#include <set>

namespace troupe::actors::controller {

namespace {

const api::group_resource services{"", "services"}, endpoint_type{"", "endpoints"},
    slice_type{"discovery.k8s.io", "endpointslices"};

/// The key of the service that a slice belongs to.
void service_of_slice(const api::object& slice, const enqueue& add) {
  auto service = controllers::label_of(slice, "kubernetes.io/service-name");
  if (!service.empty()) add({std::string(slice.ns()), std::string(service)});
}

/// The services whose selector matches the pod as it was or as it is.
void services_of_pod(const informer::change& c, controllers::service_index& index, const enqueue& add) {
  if (!controllers::changes_backend(c.before.pointer().get(), c.after.pointer().get())) return;
  if (c.before && (!c.after || !text::equal_json(c.before->labels(), c.after->labels())))
    std::ranges::for_each(index.put_pod(*c.before), add);
  if (c.after) std::ranges::for_each(index.put_pod(*c.after), add);
}

/// The controller loop reports the deletions of an update first, so a Service may be gone although it has changed.
void index_service(const informer::change& c, const api::object_table& all, controllers::service_index& index) {
  const auto key = (c.after ? c.after : c.before)->key();
  const auto current = c.after ? all.find(key) : nullptr;
  current ? index.put_service(*current) : index.erase_service(key);
}

/// Endpoints carry the zone of their node, and automatic hints depend on the capacity of all zones.
void services_of_node(const informer::change& c, const api::object_table& all, const enqueue& add) {
  const api::object *before = c.before ? &*c.before : nullptr, *after = c.after ? &*c.after : nullptr;
  const bool moved = before && after && controllers::zone_of_node(before) != controllers::zone_of_node(after);
  if (!moved && !controllers::changes_zone_capacity(before, after)) return;
  for (auto& service : all)
    if (moved || controllers::has_automatic_topology(*service)) add(service->key());
}

/// Keys are those of Services, of IPAddresses, and with this before their name those of ServiceCIDRs.
constexpr std::string_view service_range_mark = "range/";

void service_address_keys(const api::group_resource& type, const informer::change& c, const tables& view,
                          const enqueue& add) {
  namespace strategy = policies::strategy;
  const auto addresses_of = [](const api::object* service) {
    std::set<std::string, std::less<>> out;
    if (service)
      for (const auto& address : policies::services::cluster_ips_of(*service)) out.insert(address.to_string());
    return out;
  };
  if (type == services) {
    if (c.after) add(c.after->key());
    const auto before = addresses_of(c.before.pointer().get()), after = addresses_of(c.after.pointer().get());
    if (std::ranges::includes(after, before)) return;
    for (const auto& address : before) add({"", address});
  } else if (type == strategy::addresses_type) {
    if (c.after) return add(c.after->key());
    if (strategy::is_of_service(c.before->body()))
      add(strategy::parent_of(*c.before));
    else
      for (auto& service : view.of(services))
        if (addresses_of(service.get()).contains(c.before->name())) add(service->key());
  }
  // A range that is deleted waits for addresses to go, or for another range.
  for (auto& range : view.of(strategy::ranges_type))
    if (range->deleting() || type == strategy::ranges_type)
      add({"", std::string(service_range_mark).append(range->name())});
}

} // namespace

binding endpoints() {
  const auto index = std::make_shared<controllers::service_index>();
  return {
      .name = "endpoint",
      .types = {services, pods, endpoint_type},
      .keys =
          [index](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == pods) return services_of_pod(c, *index, add);
            if (type == services) index_service(c, view.of(services), *index);
            own_key(c, add);
          },
      .plan =
          [index](const tables& view, const api::object_key& key, api::time_point now) {
            const auto selected = index->pods_of(key, view.of(pods));
            return controllers::plan_endpoints({view.of(services), selected, view.of(endpoint_type)}, key, now);
          }};
}

binding endpoint_slices() {
  const auto index = std::make_shared<controllers::service_index>();
  return {.name = "endpoint-slice",
          .types = {services, pods, slice_type, nodes},
          .keys =
              [index](const api::group_resource& type, const informer::change& c, const tables& view,
                      const enqueue& add) {
                if (type == pods) return services_of_pod(c, *index, add);
                if (type == nodes) return services_of_node(c, view.of(services), add);
                if (type == slice_type) return service_of_slice(*(c.after ? c.after : c.before), add);
                index_service(c, view.of(services), *index);
                own_key(c, add);
              },
          .plan =
              [index](const tables& view, const api::object_key& key, api::time_point now) {
                const auto selected = index->pods_of(key, view.of(pods));
                return controllers::plan_endpoint_slices(
                    {view.of(services), selected, view.of(slice_type), view.of(nodes)}, key, now);
              }};
}

binding mirrored_endpoints() {
  return {
      .name = "endpoint-slice-mirroring",
      .types = {services, endpoint_type, slice_type},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables&, const enqueue& add) {
            auto& any = c.after ? c.after : c.before;
            type == slice_type ? service_of_slice(*any, add) : add(any->key());
          },
      .plan =
          [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_mirrored_endpoints(
              {view.of(services), view.of(endpoint_type), view.of(slice_type)}, key, now);
          }};
}

binding service_addresses() {
  namespace strategy = policies::strategy;
  return {.name = "service-cidr",
          .types = {services, strategy::addresses_type, strategy::ranges_type},
          .keys = service_address_keys,
          .plan = [](const tables& view, const api::object_key& key, api::time_point now) {
            controllers::service_addresses_view v{view.of(services), view.of(strategy::addresses_type),
                                                  view.of(strategy::ranges_type)};
            if (!key.ns.empty()) return controllers::plan_address_of_service(v, key);
            if (!key.name.starts_with(service_range_mark)) return controllers::plan_ip_address(v, key);
            return controllers::plan_service_range(v, {"", key.name.substr(service_range_mark.size())}, now);
          }};
}

} // namespace troupe::actors::controller
