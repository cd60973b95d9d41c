#include "policies/api/list_index.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/apiserver/registry/common/resources.hpp"
#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>
#include <vector>

namespace troupe::policies::validation {

namespace {

/// The mounts or the devices of a container.
struct volume_uses {
  volume_uses(const json::array* list, std::string_view path) : by_name(list, {"name"}), by_path(list, {path}) {}
  api::list_index by_name, by_path;
};

void check_sub_paths(report& out, const field_path& list, const corev1::volume_mount_field& mount) {
  const auto path = mount.sub_path(), expression = mount.sub_path_expr();
  if (!path.empty()) check_local_path(out, list / "subPath", *path);
  if (expression.empty()) return;
  if (!path.empty()) out.invalid(expression, "subPathExpr and subPath are mutually exclusive");
  check_local_path(out, list / "subPathExpr", *expression);
}

void check_modes(report& out, const field_path& list, const corev1::volume_mount_field& mount, bool privileged) {
  const auto propagation = mount.mount_propagation();
  if (propagation.is_set()) {
    check_supported(out, list / "mountPropagation", *propagation, {"Bidirectional", "HostToContainer", "None"});
    if (propagation == "Bidirectional" && !privileged)
      out.forbidden(list / "mountPropagation",
                    "Bidirectional mount propagation is available only to privileged containers");
  }
  if (!mount.recursive_read_only().is_set()) return;
  auto recursive = *mount.recursive_read_only();
  auto at = list / "recursiveReadOnly";
  if (recursive == "Enabled" || recursive == "IfPossible") {
    if (!*mount.read_only()) out.forbidden(at, "may only be specified when readOnly is true");
    if (!propagation.empty() && propagation != "None")
      out.forbidden(at, "may only be specified when mountPropagation is None or not specified");
  } else if (recursive != "Disabled") {
    out.not_supported(at, recursive, {"Disabled", "Enabled", "IfPossible"});
  }
}

void check_device(report& out, const corev1::volume_device_field& device, const pod_view& pod,
                  const volume_uses& mounts) {
  const auto name = device.name(), path = device.device_path();
  check_required(out, name);
  auto volume = pod.volumes.find(*name);
  if (volume == pod.volumes.end())
    out.not_found(name);
  else if (!volume->second->contains("persistentVolumeClaim") && !volume->second->contains("ephemeral"))
    out.invalid(name, "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode");
  check_required(out, path);
  api::field_errors steps;
  report backsteps(steps);
  check_no_backsteps(backsteps, device, *path);
  if (!steps.empty()) out.invalid(path, "can not contain backsteps ('..')");
  if (mounts.by_name.find(*name)) out.invalid(name, "must not already exist in volumeMounts");
  if (mounts.by_path.find(*path)) out.invalid(path, "must not already exist as a path in volumeMounts");
}

} // namespace

void check_mounts(report& out, const corev1::container_field& container, const pod_view& pod) {
  const auto mounts = container.volume_mounts();
  const auto devices = container.volume_devices();
  if (mounts.empty() && devices.empty()) return;
  const volume_uses as_device(devices.if_array(), "devicePath"), as_mount(mounts.if_array(), "mountPath");
  bool privileged = *container.security_context().privileged();
  std::set<std::string_view> points;
  for (const auto& mount : mounts) {
    const auto name = mount.name(), path = mount.mount_path();
    check_required(out, name);
    auto volume = pod.volumes.find(*name);
    if (volume == pod.volumes.end()) out.not_found(name);
    check_required(out, path);
    if (!points.insert(*path).second) out.invalid(path, "must be unique");
    if (as_device.by_name.find(*name)) out.invalid(name, "must not already exist in volumeDevices");
    if (as_device.by_path.find(*path)) out.invalid(path, "must not already exist as a path in volumeDevices");
    check_sub_paths(out, mounts, mount);
    check_modes(out, mounts, mount, privileged);
  }
  std::set<std::string_view> names, paths;
  for (const auto& device : devices) {
    const auto name = device.name(), path = device.device_path();
    if (!name.empty() && !names.insert(*name).second) out.invalid(name, "must be unique");
    if (!paths.insert(*path).second) out.invalid(path, "must be unique");
    check_device(out, device, pod, as_mount);
  }
}

namespace {

void check_http_get(report& out, const corev1::http_get_action_field& http) {
  check_required(out, http.path());
  check_port_reference(out, http.port(), http.port().raw());
  check_supported(out, http.scheme(), {"HTTP", "HTTPS"});
  for (const auto& header : http.http_headers()) {
    auto name = *header.name();
    out.invalid(http.http_headers(), name, is_http_header_name(name));
  }
  const auto protocol = http.protocol().value_or("HTTP1");
  check_supported(out, http.protocol(), protocol, {"HTTP1", "HTTP2"});
  if (protocol != "HTTP2") return;
  if (http.scheme() == "HTTPS") out.invalid(http.protocol(), protocol, "requires the scheme HTTP");
  if (const auto host = http.host(); !host.empty()) out.invalid(host, "must be empty when the protocol is HTTP2");
}

void check_stop_signal(report& out, const field_path& at, std::string_view name, const pod_view& pod) {
  if (!pod.spec.os().is_set()) return out.forbidden(at, "may not be set for containers with empty `spec.os.name`");
  if (pod.spec.os().name() == "windows") return check_supported(out, at, name, {"SIGKILL", "SIGTERM"});
  check_supported(out, at, name,
                  {"SIGABRT",     "SIGALRM",     "SIGBUS",      "SIGCHLD",     "SIGCLD",      "SIGCONT",
                   "SIGFPE",      "SIGHUP",      "SIGILL",      "SIGINT",      "SIGIO",       "SIGIOT",
                   "SIGKILL",     "SIGPIPE",     "SIGPOLL",     "SIGPROF",     "SIGPWR",      "SIGQUIT",
                   "SIGRTMAX",    "SIGRTMAX-1",  "SIGRTMAX-10", "SIGRTMAX-11", "SIGRTMAX-12", "SIGRTMAX-13",
                   "SIGRTMAX-14", "SIGRTMAX-2",  "SIGRTMAX-3",  "SIGRTMAX-4",  "SIGRTMAX-5",  "SIGRTMAX-6",
                   "SIGRTMAX-7",  "SIGRTMAX-8",  "SIGRTMAX-9",  "SIGRTMIN",    "SIGRTMIN+1",  "SIGRTMIN+10",
                   "SIGRTMIN+11", "SIGRTMIN+12", "SIGRTMIN+13", "SIGRTMIN+14", "SIGRTMIN+15", "SIGRTMIN+2",
                   "SIGRTMIN+3",  "SIGRTMIN+4",  "SIGRTMIN+5",  "SIGRTMIN+6",  "SIGRTMIN+7",  "SIGRTMIN+8",
                   "SIGRTMIN+9",  "SIGSEGV",     "SIGSTKFLT",   "SIGSTOP",     "SIGSYS",      "SIGTERM",
                   "SIGTRAP",     "SIGTSTP",     "SIGTTIN",     "SIGTTOU",     "SIGURG",      "SIGUSR1",
                   "SIGUSR2",     "SIGVTALRM",   "SIGWINCH",    "SIGXCPU",     "SIGXFSZ"});
}

/// Exactly one kind of handler. Probes and lifecycle hooks have the same kinds, except for `grpc` and `sleep`.
void check_handler(report& out, const object_field& at, const pod_view& pod) {
  bool found = false;
  const auto is_first = [&](const object_field& handler) {
    if (handler && found) out.forbidden(handler, "may not specify more than 1 handler type");
    return handler && !std::exchange(found, true);
  };
  const auto hook = field_cast<corev1::lifecycle_handler_field>(at);
  if (const auto exec = hook.exec(); is_first(exec) && exec.command().empty()) out.required(exec.command());
  if (const auto http = hook.http_get(); is_first(http)) check_http_get(out, http);
  if (const auto tcp = hook.tcp_socket(); is_first(tcp)) check_port_reference(out, tcp.port(), tcp.port().raw());
  if (const auto grpc = field_cast<corev1::probe_field>(at).grpc(); is_first(grpc)) {
    check_port_reference(out, grpc.port(), grpc.port().raw());
    check_optional_one_of(out, grpc.mode(), {"Plaintext", "TLS"});
  }
  if (const auto seconds = *hook.sleep().seconds();
      is_first(hook.sleep()) && (seconds < 0 || seconds > pod.grace_seconds))
    out.invalid(
        hook.sleep(), seconds,
        fmt::format("must be non-negative and less than terminationGracePeriodSeconds ({})", pod.grace_seconds));
  if (!found) out.required(at, "must specify a handler type");
}

void check_probe(report& out, const corev1::probe_field& probe, const pod_view& pod) {
  check_handler(out, probe, pod);
  for (const auto& field : {probe.initial_delay_seconds(), probe.timeout_seconds(), probe.period_seconds(),
                            probe.success_threshold(), probe.failure_threshold()})
    check_not_negative(out, field);
  if (auto grace = probe.termination_grace_period_seconds().value_or(1); grace <= 0)
    out.invalid(probe.termination_grace_period_seconds(), grace, "must be greater than 0");
}

} // namespace

void check_port_reference(report& out, const field_path& at, const json::value* port) {
  if (port && port->is_string()) {
    auto name = std::string_view(port->get_string());
    return out.invalid(at, name, is_port_name(name));
  }
  auto number = port && port->is_number() ? port->to_number<std::int64_t>() : 0;
  out.invalid(at, number, is_port_number(number));
}

void check_probes_and_hooks(report& out, const corev1::container_field& container, const pod_view& pod) {
  if (const auto lifecycle = container.lifecycle()) {
    for (const auto& handler : {lifecycle.post_start(), lifecycle.pre_stop()})
      if (handler) check_handler(out, handler, pod);
    if (const auto stop = lifecycle.stop_signal(); stop.is_set()) check_stop_signal(out, stop, *stop, pod);
  }
  const auto check_single_success = [&](const corev1::probe_field& probe) {
    check_probe(out, probe, pod);
    if (*probe.success_threshold() != 1) out.invalid(probe.success_threshold(), "must be 1");
  };
  if (const auto probe = container.liveness_probe()) check_single_success(probe);
  if (const auto probe = container.readiness_probe()) {
    check_probe(out, probe, pod);
    if (const auto grace = probe.termination_grace_period_seconds(); grace.is_set())
      out.invalid(grace, "must not be set for readinessProbes");
  }
  if (const auto probe = container.startup_probe()) check_single_success(probe);
}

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
