#include "actors/controller_manager/bindings.hpp"
#include "policies/api/selector.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/controller_manager/common/metadata.hpp"
#include "policies/controller_manager/endpoints/endpoint_slices.hpp"
#include "policies/controller_manager/endpoints/endpoints.hpp"
#include "policies/controller_manager/endpoints/mirrored_endpoints.hpp"

namespace troupe::actors::controller {

namespace {

const api::group_resource services{"", "services"}, endpoint_type{"", "endpoints"},
    slice_type{"discovery.k8s.io", "endpointslices"};

/// The key of the service that a slice belongs to.
void service_of_slice(const api::object& slice, const enqueue& add) {
  auto service = controllers::label_of(slice, "kubernetes.io/service-name");
  if (!service.empty()) add({std::string(slice.ns()), std::string(service)});
}

/// The services of the namespace whose selector matches the pod as it was or as it is.
void services_of_pod(const informer::change& c, const api::object_table& all, const enqueue& add) {
  auto& any = c.after ? c.after : c.before;
  for (auto& service : all.in_namespace(any->ns())) {
    const auto selector = corev1::service(*service).spec().selector();
    if (selector.empty()) continue;
    auto wanted = api::label_selector::from_labels(selector);
    if ((c.before && wanted.matches(c.before->labels())) || (c.after && wanted.matches(c.after->labels())))
      add(service->key());
  }
}

} // namespace

binding endpoints() {
  return {
      .name = "endpoint",
      .types = {services, pods, endpoint_type},
      .keys =
          [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
            if (type == pods) return services_of_pod(c, view.of(services), add);
            add((c.after ? c.after : c.before)->key());
          },
      .plan =
          [](const tables& view, const api::object_key& key, api::time_point now) {
            return controllers::plan_endpoints({view.of(services), view.of(pods), view.of(endpoint_type)}, key, now);
          }};
}

binding endpoint_slices() {
  return {.name = "endpoint-slice",
          .types = {services, pods, slice_type, nodes},
          .keys =
              [](const api::group_resource& type, const informer::change& c, const tables& view, const enqueue& add) {
                if (type == pods) return services_of_pod(c, view.of(services), add);
                auto& any = c.after ? c.after : c.before;
                if (type == services) return add(any->key());
                if (type == slice_type) service_of_slice(*any, add);
              },
          .plan =
              [](const tables& view, const api::object_key& key, api::time_point now) {
                return controllers::plan_endpoint_slices(
                    {view.of(services), view.of(pods), view.of(slice_type), view.of(nodes)}, key, now);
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

} // namespace troupe::actors::controller
