#include "policies/api/list_index.hpp"
#include "policies/api/pod.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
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
bool restarts(const json::object& container, std::string_view pod_policy, std::int64_t code) {
  if (matches_rule(container, code)) return true;
  auto policy = api::string_at(container, {"restartPolicy"}, pod_policy);
  return policy == "Always" || (policy == "OnFailure" && code != 0);
}

/// One rule that restarts all containers lets each of them leave its end.
bool may_restart_all(const json::object& spec) {
  for (const auto container : api::init_and_regular_containers(spec))
    for (const auto rule : container.restart_policy_rules())
      if (rule.action() == "RestartAllContainers") return true;
  return false;
}

/// A container that has ended for good does not run again. `containers`: the list of the spec; empty for those that are
/// never restarted.
void check_transitions(report& out, const json::object& body, const json::object& old, std::string_view statuses,
                       std::string_view containers) {
  auto* spec = api::object_at(old, {"spec"});
  if (!spec || (!containers.empty() && may_restart_all(*spec))) return;
  const api::list_index declared(containers.empty() ? nullptr : api::array_at(*spec, {containers}), {"name"});
  std::unordered_set<std::string_view> not_terminated;
  for (const auto& status : objects_in(api::array_at(body, {"status", statuses})))
    if (!api::object_at(status, {"state", "terminated"})) not_terminated.insert(api::string_at(status, {"name"}));
  for (const auto& [entry, before] : objects_in(status_at / statuses, api::array_at(old, {"status", statuses}))) {
    auto* ended = api::object_at(before, {"state", "terminated"});
    if (!ended) continue;
    auto name = api::string_at(before, {"name"});
    auto* container = declared.find(name);
    if (container && restarts(*container, api::string_at(*spec, {"restartPolicy"}), api::int_at(*ended, {"exitCode"})))
      continue;
    if (not_terminated.contains(name))
      out.forbidden(entry / "state", "may not be transitioned to non-terminated state");
  }
}

void check_addresses(report& out, const json::object& body, std::string_view list) {
  auto at = status_at / list;
  auto* addresses = api::array_at(body, {"status", list});
  std::size_t v4 = 0, v6 = 0;
  for (const auto& [entry_at, entry] : objects_in(at, addresses)) {
    auto text = api::string_at(entry, {"ip"});
    out.invalid_if_new(entry_at, text, is_ip(text));
    auto ip = parse_ip(text);
    if (ip) ++(ip->v6 ? v6 : v4);
  }
  if (v4 > 1 || v6 > 1)
    out.invalid_shown(at, json::serialize(*addresses), "may specify no more than one IP for each IP family");
}

void check_condition_types(report& out, const json::object& body, const json::object& old) {
  const api::list_index stored(api::array_at(old, {"status", "conditions"}), {"type"});
  for (const auto& [at, condition] : objects_in(status_at, object_or_empty(body, {"status"}), "conditions"))
    if (const auto type = api::string_at(condition, {"type"}); !stored.find(type))
      out.invalid(at / "Type", type, is_qualified_name(type));
}

void check_resource_health(report& out, const field_path& resource_at, const json::object& resource) {
  constexpr std::size_t message_bytes_max = 1024;
  std::unordered_set<std::string_view> seen;
  for (const auto& [at, device] : objects_in(resource_at, resource, "resources")) {
    check_supported(out, at / "health", api::string_at(device, {"health"}), {"Healthy", "Unhealthy", "Unknown"});
    if (!absent(device, "message")) check_required(out, at, device, "message", "must be non-empty if specified");
    if (api::string_at(device, {"message"}).size() > message_bytes_max) out.too_long(at / "message", message_bytes_max);
    if (const auto id = api::string_at(device, {"resourceID"}); !seen.insert(id).second)
      out.duplicate(at / "resourceID", id);
  }
}

void check_device_health(report& out, const json::object& body, const json::object& old, std::string_view list) {
  constexpr std::string_view field = "allocatedResourcesStatus";
  const api::list_index stored(api::array_at(old, {"status", list}), {"name"});
  for (const auto& [at, container] : objects_in(status_at, object_or_empty(body, {"status"}), list)) {
    const auto* before = stored.find(api::string_at(container, {"name"}));
    if (before && same_at(container, *before, {field})) continue;
    for (const auto& [resource_at, resource] : objects_in(at, container, field))
      check_resource_health(out, resource_at, resource);
  }
}

void check_reported_users(report& out, const json::object& body, const json::object& old, std::string_view list) {
  const api::list_index stored(api::array_at(old, {"status", list}), {"name"});
  for (const auto& [at, container] : objects_in(status_at, object_or_empty(body, {"status"}), list)) {
    const auto* user = api::object_at(container, {"user", "linux"});
    const auto* before = stored.find(api::string_at(container, {"name"}));
    if (!user || (before && same_at(container, *before, {"user"}))) continue;
    const auto user_at = at / "user.linux";
    if (api::string_at(body, {"spec", "os", "name"}) == "windows")
      out.forbidden(user_at, "a Windows pod has no Linux user");
    for (const std::string_view name : {"uid", "gid"}) {
      const auto id = api::int_at(*user, {name});
      out.invalid(user_at / name, id, is_user_id(id));
    }
    const auto groups_at = user_at / "supplementalGroups";
    const api::list_view<std::int64_t> groups(user->if_contains("supplementalGroups"));
    for (std::size_t i = 0; i < groups.size(); ++i)
      out.invalid(groups_at[i], groups[i], is_user_id(groups[i]));
  }
}

void check_claim_statuses(report& out, const json::object& body) {
  const api::list_index declared(api::array_at(body, {"spec", "resourceClaims"}), {"name"});
  std::unordered_set<std::string_view> seen;
  for (const auto& [at, entry] : objects_in(status_at, object_or_empty(body, {"status"}), "resourceClaimStatuses")) {
    const auto name = api::string_at(entry, {"name"}), claim = api::string_at(entry, {"resourceClaimName"});
    if (!declared.find(name))
      out.invalid(at / "name", name, "must match the name of an entry in `spec.resourceClaims`");
    if (!seen.insert(name).second) out.duplicate(at / "name", name);
    if (!absent(entry, "resourceClaimName")) out.invalid(at / "resourceClaimName", claim, is_dns_subdomain(claim));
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

void check_pod_status(report& out, const json::object& body, const json::object& old) {
  check_fixed_pod_annotations(out, body, old);
  constexpr std::string_view natural = "must be a non-negative integer";
  for (const auto& [at, condition] :
       objects_in(status_at / "conditions", api::array_at(body, {"status", "conditions"})))
    if (auto seen = api::int_at(condition, {"observedGeneration"}); seen < 0)
      out.invalid(at / "observedGeneration", seen, natural);
  if (api::string_at(body, {"spec", "nodeName"}) != api::string_at(old, {"spec", "nodeName"}))
    out.forbidden(status_at / "nodeName", "may not be changed directly");
  auto nominated = api::string_at(body, {"status", "nominatedNodeName"});
  if (!nominated.empty() && nominated != api::string_at(old, {"status", "nominatedNodeName"}))
    out.invalid(status_at / "nominatedNodeName", nominated, is_dns_subdomain(nominated));
  if (!nominated.empty() && nominated != api::string_at(old, {"status", "nominatedNodeName"}) &&
      !api::string_at(old, {"spec", "nodeName"}).empty())
    out.forbidden(status_at / "nominatedNodeName", "may not be set on pods that are already bound to a node");
  if (auto seen = api::int_at(body, {"status", "observedGeneration"}); seen < 0)
    out.invalid(status_at / "observedGeneration", seen, natural);
  check_immutable(out, status_at / "qosClass", api::find(body, {"status", "qosClass"}),
                  api::find(old, {"status", "qosClass"}));
  check_transitions(out, body, old, "containerStatuses", "containers");
  check_transitions(out, body, old, "initContainerStatuses", "initContainers");
  check_transitions(out, body, old, "ephemeralContainerStatuses", {});
  // Earlier releases stored these without validation, so only new values are checked.
  check_condition_types(out, body, old);
  for (const auto* list : {"containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses"}) {
    check_device_health(out, body, old, list);
    check_reported_users(out, body, old, list);
  }
  if (!same_at(body, old, {"status", "resourceClaimStatuses"})) check_claim_statuses(out, body);
  if (!same_at(body, old, {"status", "extendedResourceClaimStatus"})) check_extended_claim_status(out, body);
  check_addresses(out, body, "podIPs");
  check_addresses(out, body, "hostIPs");
}

} // namespace troupe::policies::validation
