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

void check_ports(report& out, const corev1::container_field& container) {
  names seen;
  for (const auto& port : container.ports()) {
    if (const auto name = port.name(); !name.empty()) {
      auto reasons = is_port_name(*name);
      out.invalid(name, reasons);
      if (reasons.empty() && !seen.insert(*name).second) out.duplicate(name);
    }
    const auto number = port.container_port_();
    if (*number == 0)
      out.required(number);
    else
      out.invalid(number, is_port_number(*number));
    if (const auto host = port.host_port(); *host != 0) out.invalid(host, is_port_number(*host));
    check_one_of(out, port.protocol(), {"SCTP", "TCP", "UDP"});
  }
}

/// Adds the host ports of a container to `taken` and complains about those that are there.
void check_host_ports(report& out, const corev1::container_field& spec, std::set<std::string>& taken) {
  for (const auto& port : spec.ports()) {
    const auto host = port.host_port();
    if (*host == 0) continue;
    auto text = fmt::format("{}/{}/{}", *port.protocol(), *port.host_ip(), *host);
    if (!taken.insert(text).second) out.duplicate(host, text);
  }
}

void check_resize_policy(report& out, const corev1::container_field& container, std::string_view restart) {
  names seen;
  for (const auto& policy : container.resize_policy()) {
    auto resource = *policy.resource_name(), action = *policy.restart_policy();
    if (!seen.insert(resource).second) out.duplicate(container.resize_policy(), resource);
    check_one_of(out, container.resize_policy(), resource, {"cpu", "memory"});
    check_one_of(out, container.resize_policy(), action, {"NotRequired", "RestartContainer"});
    if (restart == "Never" && action != "NotRequired")
      out.invalid(container.resize_policy(), action, "must be 'NotRequired' when pod `restartPolicy` is 'Never'");
  }
}

void check_common(report& out, const corev1::container_field& container, const pod_view& pod) {
  check_required_name(out, container.name(), is_dns_label);
  check_required(out, container.image());
  check_one_of(out, container.termination_message_policy(), {"File", "FallbackToLogsOnError"});
  check_ports(out, container);
  check_environment(out, container);
  check_mounts(out, container, pod);
  check_one_of(out, container.image_pull_policy(), {"Always", "IfNotPresent", "Never"});
  if (const auto resources = container.resources()) check_container_resources(out, resources, resources.document());
  check_resize_policy(out, container, *pod.spec.restart_policy());
  if (const auto context = container.security_context())
    check_container_security(out, context, pod.spec.host_users().value_or(true));
}

void check_restart_rules(report& out, const corev1::container_field& container) {
  constexpr std::size_t rules_max = 20, codes_max = 255;
  const auto rules = container.restart_policy_rules();
  fits(out, rules, rules_max);
  for (const auto& rule : rules) {
    check_supported(out, rule.action(), {"Restart", "RestartAllContainers"});
    const auto codes = rule.exit_codes();
    if (!codes) {
      out.required(codes, "must be specified");
      continue;
    }
    check_supported(out, codes.operator_(), {"In", "NotIn"});
    fits(out, codes.values(), codes_max);
  }
}

/// A container's own policy, which decides before that of the pod.
void check_restart(report& out, const corev1::container_field& container) {
  const auto policy = container.restart_policy();
  if (!policy.is_set()) {
    if (!container.restart_policy_rules().empty())
      out.required(policy, "must specify restartPolicy when restart rules are used");
  } else if (policy != "Always" && policy != "Never" && policy != "OnFailure") {
    out.not_supported(policy, *policy, {"Always", "Never", "OnFailure"});
  }
  check_restart_rules(out, container);
}

/// An init container that ends is not there to be restarted for its new resources.
void check_init_resize(report& out, const corev1::container_field& container) {
  for (const auto& policy : container.resize_policy())
    if (policy.restart_policy() == "RestartContainer")
      out.invalid(policy.restart_policy(), "must not be set to 'RestartContainer' for non-sidecar initContainers");
}

names names_of(std::initializer_list<container_list_field> lists) {
  names out;
  for (const auto& list : lists)
    for (const auto& container : list)
      out.insert(*container.name());
  return out;
}

} // namespace

void check_containers(report& out, const pod_view& pod) {
  const auto containers = pod.spec.containers();
  if (containers.empty()) return out.required(containers);
  names seen;
  for (const auto& container : containers) {
    check_common(out, container, pod);
    if (const auto name = container.name(); !seen.insert(*name).second) out.duplicate(name);
    check_probes_and_hooks(out, container, pod);
    check_restart(out, container);
  }
  std::set<std::string> taken;
  for (const auto& container : containers)
    check_host_ports(out, container, taken);
}

void check_init_containers(report& out, const pod_view& pod) {
  auto seen = names_of({pod.spec.containers()});
  for (const auto& container : pod.spec.init_containers()) {
    check_common(out, container, pod);
    auto restart = *container.restart_policy();
    check_restart(out, container);
    const auto name = container.name();
    if (!name.empty() && !seen.insert(*name).second) out.duplicate(name);
    std::set<std::string> taken;
    check_host_ports(out, {pod.spec.init_containers()[0], container.document()}, taken);
    if (restart == "Always")
      check_probes_and_hooks(out, container, pod);
    else
      for (const auto& member :
           std::initializer_list<any_field>{container.lifecycle(), container.liveness_probe(),
                                            container.readiness_probe(), container.startup_probe()})
        if (member.is_set()) out.forbidden(member, "may not be set for init containers without restartPolicy=Always");
    if (restart != "Always") check_init_resize(out, container);
  }
}

void check_ephemeral_container_list(report& out, const pod_view& pod) {
  auto others = names_of({pod.spec.containers(), pod.spec.init_containers()});
  auto seen = others;
  for (const auto& container : pod.spec.ephemeral_containers()) {
    check_common(out, field_cast<corev1::container_field>(container), pod);
    if (const auto name = container.name(); !seen.insert(*name).second) out.duplicate(name);
    const auto target = container.target_container_name();
    if (!target.empty() && !others.contains(*target)) out.not_found(target);
    constexpr std::string_view why = "cannot be set for an Ephemeral Container";
    for (auto member : {"ports", "resources", "livenessProbe", "readinessProbe", "startupProbe", "lifecycle",
                        "restartPolicy", "restartPolicyRules", "resizePolicy"})
      if (!schema::equal_at(schema::builtin_type("core.v1.EphemeralContainer"), container.document(), no_object,
                            {member}))
        out.forbidden(container / member, why);
    for (const auto& mount : container.volume_mounts())
      for (const auto& member : {mount.sub_path(), mount.sub_path_expr()})
        if (!member.empty()) out.forbidden(member, why);
  }
}

} // namespace troupe::policies::validation
