#include "policies/api/list_index.hpp"
#include "policies/apiserver/registry/core/pod/pod.hpp"
#include "policies/apiserver/validation/metadata.hpp"
#include <algorithm>

namespace troupe::policies::validation {

namespace {

/// Whether a rule of the container is for the exit code.
const json::object* matching_rule(const json::object& container, std::int64_t code) {
  const json::object* found = nullptr;
  for_each(api::array_at(container, {"restartPolicyRules"}), [&](std::size_t, const json::object& rule) {
    auto* codes = api::array_at(rule, {"exitCodes", "values"});
    bool listed = codes && std::any_of(codes->begin(), codes->end(), [&](const json::value& v) {
                    return v.is_number() && v.to_number<std::int64_t>() == code;
                  });
    bool wanted = api::string_at(rule, {"exitCodes", "operator"}) == "In";
    if (!found && listed == wanted) found = &rule;
  });
  return found;
}

/// Whether a container that ended with the code runs again: its own rules and policy decide before the pod's.
bool restarts(const json::object& container, std::string_view pod_policy, std::int64_t code) {
  if (matching_rule(container, code)) return true;
  auto policy = api::string_at(container, {"restartPolicy"}, pod_policy);
  return policy == "Always" || (policy == "OnFailure" && code != 0);
}

/// One rule that restarts all containers lets each of them leave its end.
bool may_restart_all(const json::object& spec) {
  bool any = false;
  for (auto list : {"containers", "initContainers"})
    for_each(api::array_at(spec, {list}), [&](std::size_t, const json::object& container) {
      for_each(api::array_at(container, {"restartPolicyRules"}), [&](std::size_t, const json::object& rule) {
        any |= api::string_at(rule, {"action"}) == "RestartAllContainers";
      });
    });
  return any;
}

/// A container that has ended for good does not run again. `containers`: the list of the spec; empty for those that are
/// never restarted.
void check_transitions(report& out, const json::object& body, const json::object& old, std::string_view statuses,
                       std::string_view containers) {
  auto* spec = api::object_at(old, {"spec"});
  if (!spec || (!containers.empty() && may_restart_all(*spec))) return;
  auto at = status_at / statuses;
  const api::list_index declared(containers.empty() ? nullptr : api::array_at(*spec, {containers}), {"name"});
  std::unordered_set<std::string_view> not_terminated;
  for_each(api::array_at(body, {"status", statuses}), [&](std::size_t, const json::object& status) {
    if (!api::object_at(status, {"state", "terminated"})) not_terminated.insert(api::string_at(status, {"name"}));
  });
  for_each(api::array_at(old, {"status", statuses}), [&](std::size_t i, const json::object& before) {
    auto* ended = api::object_at(before, {"state", "terminated"});
    if (!ended) return;
    auto name = api::string_at(before, {"name"});
    auto* container = declared.find(name);
    if (container && restarts(*container, api::string_at(*spec, {"restartPolicy"}), api::int_at(*ended, {"exitCode"})))
      return;
    auto entry = at[i];
    if (not_terminated.contains(name))
      out.forbidden(entry / "state", "may not be transitioned to non-terminated state");
  });
}

void check_addresses(report& out, const json::object& body, std::string_view list) {
  auto at = status_at / list;
  auto* addresses = api::array_at(body, {"status", list});
  std::size_t v4 = 0, v6 = 0;
  for_each(addresses, [&](std::size_t i, const json::object& entry) {
    auto text = api::string_at(entry, {"ip"});
    out.invalid_if_new(at[i], text, is_ip(text));
    auto ip = parse_ip(text);
    if (ip) ++(ip->v6 ? v6 : v4);
  });
  if (v4 > 1 || v6 > 1)
    out.invalid_shown(at, json::serialize(*addresses), "may specify no more than one IP for each IP family");
}

} // namespace

void check_pod_status(report& out, const json::object& body, const json::object& old) {
  constexpr std::string_view natural = "must be a non-negative integer";
  auto conditions = status_at / "conditions";
  for_each(api::array_at(body, {"status", "conditions"}), [&](std::size_t i, const json::object& condition) {
    auto at = conditions[i];
    if (auto seen = api::int_at(condition, {"observedGeneration"}); seen < 0)
      out.invalid(at / "observedGeneration", seen, natural);
  });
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
  check_addresses(out, body, "podIPs");
  check_addresses(out, body, "hostIPs");
}

} // namespace troupe::policies::validation
