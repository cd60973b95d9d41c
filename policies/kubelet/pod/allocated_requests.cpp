#include "policies/kubelet/pod/allocated_requests.hpp"
#include "policies/api/quantity.hpp"
#include "policies/api/resource_amounts.hpp"

namespace troupe::policies::node {

namespace {

/// Copies only the fields that the total depends on.
api::json::array with_applied_resources(api::list_view<corev1::container> containers, const pod_record& record) {
  api::json::array out;
  for (const auto container : containers) {
    const auto& applied = record.of(container.name()).resources;
    api::json::object copy{{"resources", applied ? *applied : container.resources().document()}};
    if (const auto* policy = container.document().if_contains("restartPolicy")) copy["restartPolicy"] = *policy;
    out.push_back(std::move(copy));
  }
  return out;
}

} // namespace

api::json::object allocated_requests(corev1::pod pod, const pod_record& record) {
  const api::json::object spec{{"containers", with_applied_resources(pod.spec().containers(), record)},
                               {"initContainers", with_applied_resources(pod.spec().init_containers(), record)},
                               {"overhead", pod.spec().overhead().document()}};
  const auto total = scheduling::pod_requests(corev1::pod_spec(spec), scheduling::missing_requests::count_as_zero);
  api::json::object out;
  const auto add = [&](std::string_view name, std::int64_t amount) {
    // The text must be canonical. If the API server rewrote it, the status would never match.
    using enum api::quantity::format;
    if (amount != 0) out[name] = api::quantity::from_units(amount, amount % 1024 == 0 ? binary_si : decimal_si).text();
  };
  if (total.milli_cpu != 0) out["cpu"] = api::quantity::from_milli(total.milli_cpu).text();
  add("memory", total.memory);
  add("ephemeral-storage", total.ephemeral_storage);
  for (const auto& [name, amount] : total.scalars)
    add(name, amount);
  // A resource that is requested with an amount of zero is listed too.
  for (const auto& container : containers_of(pod))
    for (const auto& request : container.spec.resources().requests().document())
      if (request.value() == "0") out.emplace(request.key(), "0");
  return out;
}

} // namespace troupe::policies::node
