#include "policies/diagnostics/why/references.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/admissionregistration_v1.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/api/views/batch_v1.hpp"
#include "policies/api/views/rbac_v1.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>

namespace troupe::policies::inspection {

namespace {

constexpr std::string_view gateway_group = "gateway.networking.k8s.io";
using object_list = api::list_view<api::view>;

constexpr std::string_view input_role = "required input";

std::string_view detail_of_role(std::string_view role, std::string_view kind) {
  if (kind == "StorageClass") return details::storage_class;
  if (role == input_role) return details::pod_input;
  if (role == "backend") return details::backend;
  if (role == "certificate") return details::certificate;
  return role == "headless Service" ? details::headless_service : "";
}

struct reference_list {
  std::vector<reference> all;

  /// Ignores an empty name.
  void require(std::string_view role, std::string_view group, std::string_view kind, std::string_view ns,
               std::string_view name, bool followed = false) {
    reference added{std::string(role), std::string(group), std::string(kind),
                    std::string(ns),   std::string(name),  followed};
    added.detail = detail_of_role(role, kind);
    if (!name.empty() && std::ranges::find(all, added) == all.end()) all.push_back(std::move(added));
  }
  void follow(std::string_view role, std::string_view group, std::string_view kind, std::string_view ns,
              std::string_view name) {
    require(role, group, kind, ns, name, true);
  }
};

void add_of_ingress(reference_list& out, networkingv1::ingress ingress) {
  // Some controllers serve a class that has no object.
  if (ingress.status().load_balancer().ingress().empty())
    out.require("class", "networking.k8s.io", "IngressClass", {}, ingress.spec().ingress_class_name().value_or(""));
  for (const auto backend : backends_of(ingress))
    out.follow("backend", {}, "Service", ingress.ns(), backend.name());
  for (const auto tls : ingress.spec().tls())
    out.require("certificate", {}, "Secret", ingress.ns(), tls.secret_name());
}

void add_of_route(reference_list& out, const api::json::object& route) {
  const auto add = [&](std::string_view role, const api::json::object& entry, std::string_view group,
                       std::string_view kind) {
    if (api::string_at(entry, {"kind"}, kind) == kind && api::string_at(entry, {"group"}, group) == group)
      out.follow(role, group, kind, api::string_at(entry, {"namespace"}, api::object_view(route).ns()),
                 api::string_at(entry, {"name"}));
  };
  for (const auto parent : object_list(api::find(route, {"spec", "parentRefs"})))
    add("parent", parent.document(), gateway_group, "Gateway");
  for (const auto* backend : backends_of_route(route))
    add("backend", *backend, "", "Service");
}

void add_of_pod(reference_list& out, std::string_view ns, corev1::pod_spec spec) {
  const auto add = [&](std::string_view kind, api::view source, std::string_view field = "name") {
    if (!api::bool_at(source.document(), {"optional"}))
      out.require(input_role, {}, kind, ns, api::string_at(source.document(), {field}));
  };
  for (const auto container : api::init_and_regular_containers(spec)) {
    for (const auto variable : container.env()) {
      add("ConfigMap", variable.value_from().config_map_key_ref());
      add("Secret", variable.value_from().secret_key_ref());
    }
    for (const auto source : container.env_from()) {
      add("ConfigMap", source.config_map_ref());
      add("Secret", source.secret_ref());
    }
    // The kubelet ignores a volume that no container mounts.
    for (const auto mount : container.volume_mounts()) {
      const auto volume = spec.volumes().find_if([&](auto each) { return each.name() == mount.name(); });
      add("ConfigMap", volume.config_map());
      add("Secret", volume.secret(), "secretName");
    }
  }
  if (spec.service_account_name() != "default")
    out.require(input_role, {}, "ServiceAccount", ns, spec.service_account_name());
}

/// Nothing else reports these before the next run.
void add_of_cron_job(reference_list& out, batchv1::cron_job cron_job) {
  if (cron_job.spec().suspend().value_or(false)) return;
  const auto spec = cron_job.spec().job_template().spec().template_().spec();
  add_of_pod(out, cron_job.ns(), spec);
  for (const auto volume : spec.volumes())
    out.require(input_role, {}, "PersistentVolumeClaim", cron_job.ns(), volume.persistent_volume_claim().claim_name());
}

void add_of_gateway(reference_list& out, const api::json::object& gateway) {
  out.follow("class", gateway_group, "GatewayClass", {}, api::string_at(gateway, {"spec", "gatewayClassName"}));
  for (const auto& use : certificates_of(gateway))
    out.require("certificate", {}, "Secret", use.ns, use.secret);
}

void add_of_external_name(reference_list& out, corev1::service service) {
  const auto labels = text::split(service.spec().external_name(), '.');
  if (service.spec().type() == "ExternalName" && labels.size() > 2 && labels[2] == "svc" &&
      (labels.size() == 3 || labels[3] == "cluster"))
    out.follow("external name", {}, "Service", labels[1], labels[0]);
}

/// A ClusterRoleBinding has the same fields.
void add_of_binding(reference_list& out, rbacv1::role_binding binding) {
  const auto role = binding.role_ref();
  const bool is_default = binding.name().starts_with("system:");
  out.require("role", "rbac.authorization.k8s.io", role.kind(), role.kind() == "Role" ? binding.ns() : "", role.name(),
              !is_default && !role.name().starts_with("system:"));
  // The default bindings name the accounts of components that are optional.
  if (is_default) return;
  for (const auto subject : binding.subjects())
    if (subject.kind() == "ServiceAccount")
      out.require("subject", {}, "ServiceAccount", subject.ns().empty() ? binding.ns() : subject.ns(), subject.name());
}

} // namespace

std::vector<networkingv1::ingress_service_backend> backends_of(networkingv1::ingress ingress) {
  std::vector<networkingv1::ingress_service_backend> out;
  if (const auto service = ingress.spec().default_backend().service()) out.push_back(service);
  for (const auto rule : ingress.spec().rules())
    for (const auto path : rule.http().paths())
      if (const auto service = path.backend().service()) out.push_back(service);
  return out;
}

std::vector<certificate_use> certificates_of(const api::json::object& object) {
  std::vector<certificate_use> out;
  const auto ns = api::object_view(object).ns();
  if (const networkingv1::ingress ingress = object; known_kind(object) == "Ingress")
    for (const auto tls : ingress.spec().tls())
      out.push_back({ns, tls.secret_name(), std::vector<std::string_view>(tls.hosts().begin(), tls.hosts().end())});
  if (known_kind(object) != "Gateway") return out;
  for (const auto listener : object_list(api::find(object, {"spec", "listeners"}))) {
    const object_list entries = api::find(listener.document(), {"tls", "certificateRefs"});
    for (const auto entry : entries) {
      if (api::string_at(entry.document(), {"kind"}, "Secret") != "Secret") continue;
      out.push_back({api::string_at(entry.document(), {"namespace"}, ns), api::string_at(entry.document(), {"name"})});
      // A listener with several certificates selects one for each client.
      const auto host = api::string_at(listener.document(), {"hostname"});
      if (entries.size() == 1 && !host.empty()) out.back().hosts.push_back(host);
    }
  }
  return out;
}

bool is_route(const api::json::object& object) noexcept { return known_kind(object).ends_with("Route"); }

std::vector<const api::json::object*> backends_of_route(const api::json::object& route) {
  std::vector<const api::json::object*> out;
  for (const auto rule : object_list(api::find(route, {"spec", "rules"})))
    for (const auto backend : object_list(api::find(rule.document(), {"backendRefs"})))
      out.push_back(&backend.document());
  return out;
}

std::vector<reference> references_of(const api::json::object& object) {
  const auto kind = known_kind(object);
  const auto ns = api::object_view(object).ns();
  reference_list out;
  if (kind == "Ingress")
    add_of_ingress(out, object);
  else if (is_route(object))
    add_of_route(out, object);
  else if (kind == "Gateway")
    add_of_gateway(out, object);
  else if (kind.ends_with("RoleBinding"))
    add_of_binding(out, object);
  else if (kind == "Pod" && api::is_active(object))
    add_of_pod(out, ns, corev1::pod(object).spec());
  else if (kind == "CronJob")
    add_of_cron_job(out, object);
  else if (kind == "Service")
    add_of_external_name(out, object);
  else if (kind == "StatefulSet")
    out.require("headless Service", {}, "Service", ns, appsv1::stateful_set(object).spec().service_name());
  else if (kind == "HorizontalPodAutoscaler") {
    const auto target = autoscalingv2::horizontal_pod_autoscaler(object).spec().scale_target_ref();
    const auto slash = target.api_version().find('/');
    out.follow("target", target.api_version().substr(0, slash == std::string_view::npos ? 0 : slash), target.kind(), ns,
               target.name());
  } else if (kind == "PersistentVolumeClaim" && !settled(object))
    out.require("class", "storage.k8s.io", "StorageClass", {},
                corev1::persistent_volume_claim(object).spec().storage_class_name().value_or(""));
  else if (kind == "APIService")
    out.follow("backend", {}, "Service", api::string_at(object, {"spec", "service", "namespace"}),
               api::string_at(object, {"spec", "service", "name"}));
  else if (kind.ends_with("WebhookConfiguration"))
    for (const auto webhook : admissionregistrationv1::validating_webhook_configuration(object).webhooks())
      out.require("backend", {}, "Service", webhook.client_config().service().ns(),
                  webhook.client_config().service().name());
  return std::move(out.all);
}

} // namespace troupe::policies::inspection
