#include "policies/api/list_index.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <map>
#include <set>

namespace troupe::policies::validation {

namespace {

/// Whether a restart rule of the container matches the exit code.
bool matches_rule(corev1::container container, std::int64_t code) {
  for (const auto rule : container.restart_policy_rules())
    if (rule && rule.exit_codes().values().contains(code) == (rule.exit_codes().operator_() == "In")) return true;
  return false;
}

/// Whether a container that ended with the code runs again: its own rules and policy decide before the pod's.
bool restarts(corev1::container container, std::string_view pod_policy, std::int64_t code) {
  if (matches_rule(container, code)) return true;
  auto policy = container.restart_policy().value_or(pod_policy);
  return policy == "Always" || (policy == "OnFailure" && code != 0);
}

/// One rule that restarts all containers lets each of them leave its end.
bool may_restart_all(const json::object& spec) {
  for (const auto container : api::init_and_regular_containers(spec))
    for (const auto rule : container.restart_policy_rules())
      if (rule.action() == "RestartAllContainers") return true;
  return false;
}

/// A container that has ended for good does not run again. `containers`: the list of the old spec; null for those that
/// are never restarted.
void check_transitions(report& out, const list_field<corev1::container_status_field>& statuses,
                       const list_field<corev1::container_status_field>& old, const corev1::pod_spec_field& spec,
                       const json::array* containers) {
  const api::list_index declared(containers, {"name"});
  std::unordered_set<std::string_view> not_terminated;
  for (const auto& status : statuses)
    if (!status.state().terminated()) not_terminated.insert(*status.name());
  for (const auto& before : old) {
    const auto ended = before.state().terminated();
    if (!ended) continue;
    auto name = *before.name();
    auto* container = declared.find(name);
    if (container && restarts(*container, *spec.restart_policy(), *ended.exit_code())) continue;
    if (not_terminated.contains(name)) out.forbidden(before.state(), "may not be transitioned to non-terminated state");
  }
}

void check_addresses(report& out, const list_field<corev1::pod_ip_field>& addresses) {
  std::size_t v4 = 0, v6 = 0;
  for (const auto& entry : addresses) {
    auto text = *entry.ip();
    out.invalid_if_new(entry, text, is_ip(text));
    auto ip = parse_ip(text);
    if (ip) ++(ip->v6 ? v6 : v4);
  }
  if (v4 > 1 || v6 > 1)
    out.invalid_shown(addresses, json::serialize(*addresses.raw()),
                      "may specify no more than one IP for each IP family");
}

void check_condition_types(report& out, const corev1::pod_field& body, const corev1::pod_field& old) {
  const api::list_index stored(old.status().conditions().if_array(), {"type"});
  for (const auto& condition : body.status().conditions())
    if (const auto type = *condition.type(); !stored.find(type))
      out.invalid(condition / "Type", type, is_qualified_name(type));
}

void check_resource_health(report& out, const corev1::resource_status_field& resource) {
  constexpr std::size_t message_bytes_max = 1024;
  std::unordered_set<std::string_view> seen;
  for (const auto& device : resource.resources()) {
    check_supported(out, device.health(), {"Healthy", "Unhealthy", "Unknown"});
    if (device.message().is_set()) check_required(out, device.message(), "must be non-empty if specified");
    if (device.message()->size() > message_bytes_max) out.too_long(device.message(), message_bytes_max);
    if (const auto id = device.resource_id(); !seen.insert(*id).second) out.duplicate(id);
  }
}

void check_device_health(report& out, const list_field<corev1::container_status_field>& statuses,
                         const list_field<corev1::container_status_field>& old) {
  const api::list_index stored(old.if_array(), {"name"});
  for (const auto& container : statuses) {
    const auto* before = stored.find(*container.name());
    if (before && same_value(container.allocated_resources_status().raw(),
                             corev1::container_status_field(*before).allocated_resources_status().raw()))
      continue;
    for (const auto& resource : container.allocated_resources_status())
      check_resource_health(out, resource);
  }
}

void check_reported_users(report& out, const list_field<corev1::container_status_field>& statuses,
                          const list_field<corev1::container_status_field>& old, bool windows) {
  const api::list_index stored(old.if_array(), {"name"});
  for (const auto& container : statuses) {
    const auto user = container.user().linux_();
    const auto* before = stored.find(*container.name());
    if (!user || (before && same_value(container.user().raw(), corev1::container_status_field(*before).user().raw())))
      continue;
    if (windows) out.forbidden(user, "a Windows pod has no Linux user");
    for (const auto& id : {user.uid(), user.gid()})
      out.invalid(id, is_user_id(*id));
    for (const auto& id : user.supplemental_groups())
      out.invalid(id, is_user_id(*id));
  }
}

void check_claim_statuses(report& out, const corev1::pod_field& body) {
  const api::list_index declared(body.spec().resource_claims().if_array(), {"name"});
  std::unordered_set<std::string_view> seen;
  for (const auto& entry : body.status().resource_claim_statuses()) {
    const auto name = entry.name(), claim = entry.resource_claim_name();
    if (!declared.find(*name)) out.invalid(name, "must match the name of an entry in `spec.resourceClaims`");
    if (!seen.insert(*name).second) out.duplicate(name);
    if (claim.is_set()) check_format(out, claim, is_dns_subdomain);
  }
}

void check_extended_claim_status(report& out, corev1::pod pod) {
  constexpr field_path at("status.extendedResourceClaimStatus");
  const auto status = pod.status().extended_resource_claim_status();
  if (!status) return;
  check_required_name(out, at / "resourceClaimName", status.resource_claim_name(), is_dns_subdomain);
  if (status.request_mappings().empty())
    out.required(at / "requestMappings", "at least one request mapping is required");
  std::map<std::string_view, api::resource_list> requests;
  for (const auto list : {pod.spec().init_containers(), pod.spec().containers()})
    for (const auto container : list)
      requests.emplace(container.name(), container.resources().requests());
  std::set<std::tuple<std::string_view, std::string_view, std::string_view>> seen;
  for (const auto& [where, entry] : objects_in(at, status.document(), "requestMappings")) {
    const corev1::container_extended_resource_request mapping = entry;
    const auto container = mapping.container_name(), resource = mapping.resource_name(), name = mapping.request_name();
    if (const auto found = requests.find(container); found == requests.end())
      out.invalid(where / "containerName", container, "must match the name of a container or init container");
    else if (!found->second.contains(resource))
      out.invalid(where / "resourceName", resource, "must match a resource that the container requests");
    out.invalid(where / "requestName", name, is_dns_label(name));
    if (!seen.emplace(container, resource, name).second) out.duplicate(where / "requestName", name);
  }
}

} // namespace

void check_pod_status(report& out, const json::object& document, const json::object& old_document) {
  check_fixed_pod_annotations(out, document, old_document);
  const corev1::pod_field body(document);
  const corev1::pod_field old(old_document);
  constexpr std::string_view natural = "must be a non-negative integer";
  for (const auto& condition : body.status().conditions())
    if (const auto seen = condition.observed_generation(); *seen < 0) out.invalid(seen, natural);
  if (*body.spec().node_name() != *old.spec().node_name())
    out.forbidden(status_at / "nodeName", "may not be changed directly");
  const auto nominated = body.status().nominated_node_name();
  if (!nominated.empty() && *nominated != *old.status().nominated_node_name())
    check_format(out, nominated, is_dns_subdomain);
  if (!nominated.empty() && *nominated != *old.status().nominated_node_name() && !old.spec().node_name().empty())
    out.forbidden(nominated, "may not be set on pods that are already bound to a node");
  if (const auto seen = body.status().observed_generation(); *seen < 0) out.invalid(seen, natural);
  const auto now = body.status(), before = old.status();
  check_immutable(out, now.qos_class(), before.qos_class());
  const auto spec = old.spec();
  if (spec && !may_restart_all(spec.document())) {
    check_transitions(out, now.container_statuses(), before.container_statuses(), spec, spec.containers().if_array());
    check_transitions(out, now.init_container_statuses(), before.init_container_statuses(), spec,
                      spec.init_containers().if_array());
  }
  if (spec)
    check_transitions(out, now.ephemeral_container_statuses(), before.ephemeral_container_statuses(), spec, nullptr);
  // Earlier releases stored these without validation, so only new values are checked.
  check_condition_types(out, body, old);
  for (const auto& [statuses, stored] : {std::pair{now.container_statuses(), before.container_statuses()},
                                         {now.init_container_statuses(), before.init_container_statuses()},
                                         {now.ephemeral_container_statuses(), before.ephemeral_container_statuses()}}) {
    check_device_health(out, statuses, stored);
    check_reported_users(out, statuses, stored, body.spec().os().name() == "windows");
  }
  if (!same_value(now.resource_claim_statuses().raw(), before.resource_claim_statuses().raw()))
    check_claim_statuses(out, body);
  if (!same_value(now.extended_resource_claim_status().raw(), before.extended_resource_claim_status().raw()))
    check_extended_claim_status(out, document);
  check_addresses(out, now.pod_ips());
  check_addresses(out, field_cast<list_field<corev1::pod_ip_field>>(now.host_ips()));
}

} // namespace troupe::policies::validation
