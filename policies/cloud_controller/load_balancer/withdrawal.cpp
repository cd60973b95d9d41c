#include "policies/cloud_controller/load_balancer/withdrawal.hpp"
#include "policies/api/services/balanced_service.hpp"
#include "policies/cloud_controller/balancer.hpp"
#include "policies/framework/controller/condition.hpp"
#include <algorithm>

namespace troupe::policies::load_balancer {

namespace {

bool manages(corev1::service service, std::initializer_list<std::string_view> field) {
  return std::ranges::any_of(service.metadata().managed_fields(), [&](auto entry) {
    // Earlier releases ran the cloud controller as the controller manager.
    if (entry.manager() != "cloud-controller" && entry.manager() != "kube-controller-manager") return false;
    // Stored objects hold the field set as JSON text.
    api::json::error_code malformed;
    const auto fields = api::json::parse(api::string_at(entry.document(), {"fieldsV1"}), malformed);
    return api::find(fields, field) != nullptr;
  });
}

} // namespace

controllers::plan plan_withdrawal(const api::object& service) {
  const api::group_resource services_type{"", "services"};
  const bool has_addresses =
      !services::ingress_of(service).empty() && manages(service, {"f:status", "f:loadBalancer", "f:ingress"});
  const auto finalizer_field = "v:\"" + std::string(cloud::cleanup_finalizer) + "\"";
  controllers::plan out;
  if (has_addresses || services::is_announced(service)) {
    auto body = controllers::editable(service);
    auto& status = api::ensure_object(body, {"status"});
    if (has_addresses) status["loadBalancer"] = api::json::object();
    controllers::remove_condition(status, services::announced_condition);
    out.then(controllers::update(services_type, std::move(body), "status"));
  } else if (cloud::has_cleanup_finalizer(service) &&
             manages(service, {"f:metadata", "f:finalizers", finalizer_field})) {
    auto body = controllers::editable(service);
    api::json::array others;
    for (const auto name : corev1::service(service).metadata().finalizers())
      if (name != cloud::cleanup_finalizer) others.emplace_back(name);
    api::set_at(body, {"metadata", "finalizers"}, std::move(others));
    out.then(controllers::update(services_type, std::move(body)));
  }
  return out;
}

} // namespace troupe::policies::load_balancer
