#include "policies/api/devices/claim.hpp"
#include "policies/api/conditions.hpp"
#include "policies/api/editors/resource_v1.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::dra {

namespace {

bool device_reports(resourcev1::resource_claim claim, resourcev1::device_request_allocation_result result,
                    std::string_view condition) {
  const auto status = claim.status().devices().find_if([&](auto each) {
    return each.driver() == result.driver() && each.pool() == result.pool() && each.device() == result.device() &&
           each.share_id() == result.share_id();
  });
  return api::is_condition_true(status.conditions(), condition);
}

} // namespace

std::vector<pod_claim> claims_of(corev1::pod pod) {
  std::vector<pod_claim> out;
  for (const auto entry : pod.spec().resource_claims()) {
    pod_claim next{entry.name(), entry.resource_claim_template_name().value_or(""),
                   entry.resource_claim_name().value_or("")};
    bool needed = true;
    for (const auto status : pod.status().resource_claim_statuses()) {
      if (next.from_template.empty() || status.name() != next.name) continue;
      next.claim = status.resource_claim_name().value_or("");
      needed = !next.claim.empty();
    }
    if (needed) out.push_back(next);
  }
  if (const auto name = pod.status().extended_resource_claim_status().resource_claim_name(); !name.empty())
    out.push_back({{}, {}, name, true});
  return out;
}

bool has_claims(const api::object& pod) noexcept {
  return !corev1::pod_spec(pod.spec()).resource_claims().empty() ||
         corev1::pod_status(pod.status()).extended_resource_claim_status();
}

error_or<> check_claim_owner(const api::object& pod, const pod_claim& entry, const api::object& claim) {
  const metav1::owner_reference owner = claim.controller_owner();
  if ((entry.from_template.empty() && !entry.extended) || (owner && owner.uid() == pod.uid())) return {};
  return failure(fmt::format("ResourceClaim {} was not created for Pod {} (Pod is not owner)", claim.key().text(),
                             pod.key().text()));
}

resourcev1::allocation_result allocation_of(const api::object& claim) noexcept {
  return resourcev1::resource_claim_status(claim.status()).allocation();
}

api::list_view<resourcev1::resource_claim_consumer_reference> users_of(resourcev1::resource_claim claim) noexcept {
  return claim.status().reserved_for();
}

bool is_reserved_for(resourcev1::resource_claim claim, std::string_view uid) noexcept {
  return bool(users_of(claim).find_if([uid](auto user) { return user.uid() == uid; }));
}

json::object user_reference(const api::object& pod) {
  return {{"resource", "pods"}, {"name", pod.name()}, {"uid", pod.uid()}};
}

std::vector<std::string_view> requests_used_by(corev1::pod pod, corev1::container container, const pod_claim& entry) {
  std::vector<std::string_view> out;
  if (entry.extended) {
    for (const auto mapping : pod.status().extended_resource_claim_status().request_mappings())
      if (mapping.container_name() == container.name()) out.push_back(mapping.request_name());
    return out;
  }
  for (const auto use : container.resources().claims())
    if (use.name() == entry.name) out.push_back(use.request());
  return out;
}

std::string_view pending_binding_condition(resourcev1::resource_claim claim) {
  for (const auto result : claim.status().allocation().devices().results())
    for (const auto condition : result.binding_conditions())
      if (!device_reports(claim, result, condition)) return condition;
  return {};
}

std::string_view failed_binding_condition(resourcev1::resource_claim claim) {
  for (const auto result : claim.status().allocation().devices().results())
    for (const auto condition : result.binding_failure_conditions())
      if (device_reports(claim, result, condition)) return condition;
  return {};
}

namespace {

constexpr std::string_view extended_claim_annotation = "resource.kubernetes.io/extended-resource-claim";

/// One container's request for one resource.
struct container_demand {
  std::string_view container;
  std::string request;
  std::int64_t count = 0;
  bool short_lived = false;
};

/// Returns the demands in the order in which the containers start.
std::vector<container_demand> demands_for(corev1::pod_spec spec, std::string_view resource) {
  std::vector<container_demand> out;
  std::size_t index = 0;
  for (const auto list : {spec.init_containers(), spec.containers()})
    for (const auto container : list) {
      const auto requests = container.resources().requests();
      const auto position = std::ranges::count_if(requests, [&](const auto& each) { return each.first < resource; });
      if (const auto count = requests[resource].value(); count > 0)
        out.push_back({container.name(), fmt::format("container-{}-request-{}", index, position), count,
                       index < spec.init_containers().size() && container.restart_policy() != "Always"});
      ++index;
    }
  return out;
}

void add_extended_requests(resourcev1::device_claim_editor devices, json::array& mappings,
                           const std::vector<container_demand>& demands, std::string_view resource,
                           std::string_view device_class) {
  const auto add_request = [&](const container_demand& demand) {
    const auto request = devices.add_to_requests().set_name(demand.request).exactly();
    request.set_device_class_name(device_class).set_allocation_mode("ExactCount").set_count(demand.count);
  };
  const auto add_mapping = [&](std::string_view container, std::string_view request) {
    mappings.push_back(
        json::object{{"containerName", container}, {"resourceName", resource}, {"requestName", request}});
  };
  std::vector<container_demand> lasting, unmet; // `lasting` has those after the current one, the nearest last.
  for (auto demand = demands.rbegin(); demand != demands.rend(); ++demand) {
    if (!demand->short_lived) {
      lasting.push_back(*demand);
      continue;
    }
    auto rest = *demand;
    // More devices can never be allocated, so the limit only bounds the size of the mappings.
    for (auto i = std::min(lasting.size(), results_max); i > 0 && rest.count > 0; --i) {
      add_mapping(rest.container, lasting[i - 1].request);
      rest.count -= lasting[i - 1].count;
    }
    if (rest.count > 0) unmet.push_back(std::move(rest));
  }
  if (!unmet.empty()) { // Init containers run one at a time, so they share one request.
    const auto& largest = *std::ranges::max_element(unmet, {}, &container_demand::count);
    add_request(largest);
    for (const auto& demand : unmet)
      add_mapping(demand.container, largest.request);
  }
  std::ranges::reverse(lasting);
  for (const auto& demand : lasting) {
    add_request(demand);
    add_mapping(demand.container, demand.request);
  }
}

} // namespace

extended_claim make_extended_claim(corev1::pod pod, const classes_by_resource& classes) {
  json::object body;
  const resourcev1::resource_claim_editor claim(body);
  claim.set_api_version("resource.k8s.io/v1").set_kind("ResourceClaim");
  claim.metadata().set_name(extended_claim_name(pod)).set_namespace(pod.ns());
  claim.metadata().set_in_annotations(extended_claim_annotation, "true").add_to_finalizers(finalizer);
  const auto owner = claim.metadata().add_to_owner_references();
  owner.set_api_version("v1").set_kind("Pod").set_name(pod.name()).set_uid(pod.uid()).set_controller(true);
  extended_claim out;
  for (const auto& [resource, device_class] : classes)
    add_extended_requests(claim.spec().devices(), out.mappings, demands_for(pod.spec(), resource), resource,
                          device_class);
  out.claim = api::object::make(std::move(body));
  return out;
}

std::string extended_claim_name(corev1::pod pod) {
  auto prefix = pod.name().substr(0, 35); // Like a generated name, the result has at most 63 characters.
  if (prefix.ends_with('.')) prefix.remove_suffix(1);
  return fmt::format("{}-extended-resources-{}", prefix, pod.uid().substr(0, 8));
}

bool is_extended_claim(resourcev1::resource_claim claim) {
  return claim.annotations()[extended_claim_annotation] == "true";
}

bool is_provided_by_claim(corev1::pod pod, std::string_view resource) {
  return std::ranges::any_of(pod.status().extended_resource_claim_status().request_mappings(),
                             [&](auto mapping) { return mapping.resource_name() == resource; });
}

} // namespace troupe::policies::dra
