#include "policies/diagnostics/why/references.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/admissionregistration_v1.hpp"
#include "policies/api/views/apps_v1.hpp"
#include "policies/api/views/autoscaling_v2.hpp"
#include "policies/api/views/rbac_v1.hpp"
#include "policies/text/formats.hpp"
#include "policies/text/strings.hpp"
#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace troupe::policies::inspection {

namespace {

constexpr std::string_view gateway_group = "gateway.networking.k8s.io";
constexpr std::array<std::string_view, 11> network_schemes{"http",       "https", "ws",    "grpc", "tcp",    "postgres",
                                                           "postgresql", "mysql", "redis", "amqp", "mongodb"};
using object_list = api::list_view<api::view>;

struct reference_list {
  std::vector<reference> all;

  /// Ignores an empty name.
  void require(std::string_view role, std::string_view group, std::string_view kind, std::string_view ns,
               std::string_view name, bool followed = false) {
    reference added{std::string(role), std::string(group), std::string(kind),
                    std::string(ns),   std::string(name),  followed};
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

/// Adds the Services that URLs in the environment name, as in http://db:80 or http://db.shop.svc.
void add_of_pod(reference_list& out, corev1::pod pod) {
  if (!pod.spec().host_aliases().empty() || pod.spec().dns_config()) return;
  for (const auto container : pod.spec().containers())
    for (const auto variable : container.env()) {
      auto rest = variable.value();
      if (const auto scheme = text::take_while(rest, text::is_lower);
          !rest.starts_with("://") || std::ranges::count(network_schemes, scheme) == 0)
        continue;
      const auto authority = text::split(rest.substr(3), '/').front();
      const auto labels = text::split(text::split(text::split(authority, '@').back(), ':').front(), '.');
      const auto name = labels.front();
      const bool is_local = labels.size() == 1 && name != "localhost" && name != pod.name();
      if ((is_local || (labels.size() > 2 && labels[2] == "svc")) && validation::is_dns_label(name).empty())
        out.require(fmt::format("backend in the environment variable {}", variable.name()), {}, "Service",
                    is_local ? pod.ns() : labels[1], name);
    }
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
    out.follow("class", gateway_group, "GatewayClass", {}, api::string_at(object, {"spec", "gatewayClassName"}));
  else if (kind.ends_with("RoleBinding"))
    add_of_binding(out, object);
  else if (kind == "Pod" && api::is_active(object))
    add_of_pod(out, object);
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
