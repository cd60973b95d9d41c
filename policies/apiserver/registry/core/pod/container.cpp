#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <vector>

namespace troupe::policies::validation {

namespace {

using names = std::set<std::string_view>;

void check_ports(report& out, const field_path& container, const json::object& spec) {
  names seen;
  for (const auto& [at, port] : objects_in(container, spec, "ports")) {
    if (auto name = api::string_at(port, {"name"}); !name.empty()) {
      auto reasons = is_port_name(name);
      out.invalid(at / "name", name, reasons);
      if (reasons.empty() && !seen.insert(name).second) out.duplicate(at / "name", name);
    }
    auto number = api::int_at(port, {"containerPort"});
    if (number == 0)
      out.required(at / "containerPort");
    else
      out.invalid(at / "containerPort", number, is_port_number(number));
    if (auto host = api::int_at(port, {"hostPort"}); host != 0)
      out.invalid(at / "hostPort", host, is_port_number(host));
    check_one_of(out, at / "protocol", api::string_at(port, {"protocol"}), {"SCTP", "TCP", "UDP"});
  }
}

/// Adds the host ports of a container to `taken` and complains about those that are there.
void check_host_ports(report& out, const field_path& at, const json::object& spec, std::set<std::string>& taken) {
  for (const auto& [entry, port] : objects_in(at, spec, "ports")) {
    auto host = api::int_at(port, {"hostPort"});
    if (host == 0) continue;
    auto text = fmt::format("{}/{}/{}", api::string_at(port, {"protocol"}), api::string_at(port, {"hostIP"}), host);
    if (!taken.insert(text).second) out.duplicate(entry / "hostPort", text);
  }
}

void check_resize_policy(report& out, const field_path& container, const json::object& spec, std::string_view restart) {
  auto list = container / "resizePolicy";
  names seen;
  for (const auto& policy : objects_in(api::array_at(spec, {"resizePolicy"}))) {
    auto resource = api::string_at(policy, {"resourceName"}), action = api::string_at(policy, {"restartPolicy"});
    if (!seen.insert(resource).second) out.duplicate(list, resource);
    check_one_of(out, list, resource, {"cpu", "memory"});
    check_one_of(out, list, action, {"NotRequired", "RestartContainer"});
    if (restart == "Never" && action != "NotRequired")
      out.invalid(list, action, "must be 'NotRequired' when pod `restartPolicy` is 'Never'");
  }
}

void check_common(report& out, const field_path& at, const json::object& container, const pod_view& pod) {
  check_required_name(out, at / "name", api::string_at(container, {"name"}), is_dns_label);
  check_required(out, at, container, "image");
  check_one_of(out, at / "terminationMessagePolicy", api::string_at(container, {"terminationMessagePolicy"}),
               {"File", "FallbackToLogsOnError"});
  check_ports(out, at, container);
  check_environment(out, at, container);
  check_mounts(out, at, container, pod);
  check_one_of(out, at / "imagePullPolicy", api::string_at(container, {"imagePullPolicy"}),
               {"Always", "IfNotPresent", "Never"});
  if (auto* resources = api::object_at(container, {"resources"}))
    check_container_resources(out, at / "resources", *resources);
  check_resize_policy(out, at, container, api::string_at(pod.spec, {"restartPolicy"}));
  if (auto* context = api::object_at(container, {"securityContext"}))
    check_container_security(out, at / "securityContext", *context, api::bool_at(pod.spec, {"hostUsers"}, true));
}

void check_restart_rules(report& out, const field_path& list, const json::object& container) {
  constexpr std::size_t rules_max = 20, codes_max = 255;
  auto* rules = api::array_at(container, {"restartPolicyRules"});
  fits(out, list, rules, rules_max);
  for (const auto& [at, rule] : objects_in(list, rules)) {
    auto codes_at = at / "exitCodes";
    check_supported(out, at / "action", api::string_at(rule, {"action"}), {"Restart", "RestartAllContainers"});
    auto* codes = api::object_at(rule, {"exitCodes"});
    if (!codes) {
      out.required(codes_at, "must be specified");
      continue;
    }
    check_supported(out, codes_at / "operator", api::string_at(*codes, {"operator"}), {"In", "NotIn"});
    fits(out, codes_at / "values", api::array_at(*codes, {"values"}), codes_max);
  }
}

/// A container's own policy, which decides before that of the pod.
void check_restart(report& out, const field_path& at, const json::object& container) {
  auto policy = api::string_at(container, {"restartPolicy"});
  if (absent(container, "restartPolicy")) {
    if (has_items(container, {"restartPolicyRules"}))
      out.required(at / "restartPolicy", "must specify restartPolicy when restart rules are used");
  } else if (policy != "Always" && policy != "Never" && policy != "OnFailure") {
    out.not_supported(at / "restartPolicy", policy, {"Always", "Never", "OnFailure"});
  }
  check_restart_rules(out, at / "restartPolicyRules", container);
}

/// An init container that ends is not there to be restarted for its new resources.
void check_init_resize(report& out, const field_path& list, const json::object& container) {
  for (const auto& [at, policy] : objects_in(list, api::array_at(container, {"resizePolicy"})))
    if (api::string_at(policy, {"restartPolicy"}) == "RestartContainer")
      out.invalid(at / "restartPolicy", "RestartContainer",
                  "must not be set to 'RestartContainer' for non-sidecar initContainers");
}

names names_of(const json::object& spec, std::initializer_list<std::string_view> lists) {
  names out;
  for (auto list : lists)
    for (const auto& c : objects_in(api::array_at(spec, {list})))
      out.insert(api::string_at(c, {"name"}));
  return out;
}

} // namespace

void check_containers(report& out, const field_path& list, const pod_view& pod) {
  auto* containers = api::array_at(pod.spec, {"containers"});
  if (!containers || containers->empty()) return out.required(list);
  names seen;
  for (const auto& [at, container] : objects_in(list, containers)) {
    check_common(out, at, container, pod);
    if (auto name = api::string_at(container, {"name"}); !seen.insert(name).second) out.duplicate(at / "name", name);
    check_probes_and_hooks(out, at, container, pod);
    check_restart(out, at, container);
  }
  std::set<std::string> taken;
  for (const auto& [at, container] : objects_in(list, containers))
    check_host_ports(out, at, container, taken);
}

void check_init_containers(report& out, const field_path& list, const pod_view& pod) {
  auto seen = names_of(pod.spec, {"containers"});
  for (const auto& [at, container] : objects_in(list, api::array_at(pod.spec, {"initContainers"}))) {
    check_common(out, at, container, pod);
    auto restart = api::string_at(container, {"restartPolicy"});
    check_restart(out, at, container);
    auto name = api::string_at(container, {"name"});
    if (!name.empty() && !seen.insert(name).second) out.duplicate(at / "name", name);
    std::set<std::string> taken;
    check_host_ports(out, list[0], container, taken);
    if (restart == "Always")
      check_probes_and_hooks(out, at, container, pod);
    else
      for (auto member : {"lifecycle", "livenessProbe", "readinessProbe", "startupProbe"})
        if (!absent(container, member))
          out.forbidden(at / member, "may not be set for init containers without restartPolicy=Always");
    if (restart != "Always") check_init_resize(out, at / "resizePolicy", container);
  }
}

void check_ephemeral_container_list(report& out, const field_path& list, const pod_view& pod) {
  auto others = names_of(pod.spec, {"containers", "initContainers"});
  auto seen = others;
  for (const auto& [at, container] : objects_in(list, api::array_at(pod.spec, {"ephemeralContainers"}))) {
    check_common(out, at, container, pod);
    if (auto name = api::string_at(container, {"name"}); !seen.insert(name).second) out.duplicate(at / "name", name);
    auto target = api::string_at(container, {"targetContainerName"});
    if (!target.empty() && !others.contains(target)) out.not_found(at / "targetContainerName", target);
    constexpr std::string_view why = "cannot be set for an Ephemeral Container";
    for (auto member : {"ports", "resources", "livenessProbe", "readinessProbe", "startupProbe", "lifecycle",
                        "restartPolicy", "restartPolicyRules", "resizePolicy"})
      if (!schema::equal_at(schema::builtin_type("core.v1.EphemeralContainer"), container, no_object, {member}))
        out.forbidden(at / member, why);
    for (const auto& [entry, mount] : objects_in(at, container, "volumeMounts"))
      for (auto member : {"subPath", "subPathExpr"})
        if (!api::string_at(mount, {member}).empty()) out.forbidden(entry / member, why);
  }
}

} // namespace troupe::policies::validation
