#include "policies/kubelet/pod/container_config.hpp"
#include "policies/framework/events/causes.hpp"
#include "policies/kubelet/pod/admission.hpp"
#include "policies/kubelet/pod/expansion.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"
#include "policies/runtime/interface/seccomp.hpp"
#include <algorithm>
#include <fmt/format.h>

namespace troupe::policies::node {

namespace {

/// Returns the field of the container's security context, or else that of the pod's.
template <class T> T first_set(T of_container, T of_pod) { return of_container ? of_container : of_pod; }

std::int64_t run_as_user(corev1::pod pod, corev1::container container) {
  return first_set(container.security_context().run_as_user(), pod.spec().security_context().run_as_user())
      .value_or(-1);
}

bool runs_as_non_root(corev1::pod pod, corev1::container container) {
  return first_set(container.security_context().run_as_non_root(), pod.spec().security_context().run_as_non_root())
      .value_or(false);
}

oci::security security_of(corev1::pod pod, corev1::container container) {
  const auto own = container.security_context();
  const auto of_pod = pod.spec().security_context();
  oci::security s;
  s.run_as_user = run_as_user(pod, container);
  s.run_as_non_root = runs_as_non_root(pod, container);
  s.run_as_group = first_set(own.run_as_group(), of_pod.run_as_group()).value_or(-1);
  for (auto group : of_pod.supplemental_groups())
    if (group >= 0) s.supplemental_groups.push_back(group);
  if (auto group = volume_group(pod)) s.supplemental_groups.push_back(*group);
  s.only_these_groups = of_pod.supplemental_groups_policy() == "Strict";
  s.app_armor = app_armor_profile(pod, container);
  s.se_linux = own.se_linux_options() || of_pod.se_linux_options();
  const auto added = own.capabilities().add(), dropped = own.capabilities().drop();
  s.add_capabilities = std::vector<std::string>(added.begin(), added.end());
  s.drop_capabilities = std::vector<std::string>(dropped.begin(), dropped.end());
  s.privileged = own.privileged().value_or(false);
  s.read_only_root = own.read_only_root_filesystem().value_or(false);
  s.allow_privilege_escalation = own.allow_privilege_escalation().value_or(true);
  s.unmasked_proc = own.proc_mount() == "Unmasked";
  return s;
}

/// Kubernetes' fieldSeccompProfile.
error_or<std::string> seccomp_of(corev1::pod pod, corev1::container container, const container_inputs& in) {
  const auto profile = effective_seccomp_profile(pod, container);
  const auto type = profile.type();
  if (type == "RuntimeDefault" || (type.empty() && in.seccomp_default)) return std::string("RuntimeDefault");
  if (type != "Localhost") return std::string("Unconfined");
  auto file = profile.localhost_profile().value_or("");
  if (file.empty())
    return failure("localhostProfile must be set if seccompProfile type is Localhost.");
  return fmt::format("{}{}/{}", oci::seccomp_file_prefix, in.seccomp_dir, file);
}

error_or<> expand_command_line(corev1::pod pod, corev1::container container, oci::container_config& config) {
  const auto lookup = lookup_in(config.env);
  auto bytes_left = expansion_limit(pod);
  for (auto [written, words] : {std::pair{container.command(), &config.command}, {container.args(), &config.args}})
    for (auto word : written) {
      auto expanded = expand(word, lookup, bytes_left);
      if (!expanded || expanded->size() + expansion_overhead_bytes > bytes_left)
        return failure(
            fmt::format("command and args are larger than the limit of {} bytes", expansion_limit(pod)));
      bytes_left -= expanded->size() + expansion_overhead_bytes;
      words->push_back(std::move(*expanded));
    }
  return {};
}

/// Kubernetes' VerifyRunAsNonRoot.
std::string root_complaint(corev1::pod pod, const container_ref& c, const container_inputs& in) {
  if (!runs_as_non_root(pod, c.spec)) return {};
  auto where = fmt::format("(pod: \"{}\", container: {})", pod_text(pod), c.name());
  auto user = run_as_user(pod, c.spec);
  if (user == 0) return fmt::format("{} {}", causes::root_user.text, where);
  if (user > 0) return {};
  if (!in.image_user_name.empty())
    return fmt::format(
        "{} and image has non-numeric user ({}), cannot verify user is non-root {}", causes::root_image.text,
        in.image_user_name, where);
  if (in.image_user <= 0) return fmt::format("{} and image will run as root {}", causes::root_image.text, where);
  if (in.image_user > std::numeric_limits<std::int32_t>::max())
    return fmt::format("{} and image has an invalid user id ({}), which must be between 1 and 2147483647 {}",
                       causes::root_image.text, in.image_user, where);
  return {};
}

/// An explicit request of zero stays zero. Only a missing one defaults to the limit.
std::int64_t milli_cpu_request(corev1::resource_requirements resources, const api::quantity& limit) {
  return (resources.requests().document().contains("cpu") ? resources.requests()["cpu"] : limit).milli();
}

/// The largest sum over containers that run together. An init container runs beside the sidecars that precede it.
template <class Amount> std::int64_t peak_amount(corev1::pod pod, Amount amount_of) {
  std::int64_t running = 0, peak = 0;
  for (auto& c : containers_of(pod)) {
    if (c.kind == container_kind::ephemeral) continue;
    const auto sum = running + amount_of(c.spec.resources());
    peak = std::max(peak, sum);
    if (c.kind != container_kind::init) running = sum;
  }
  return peak;
}

/// The limit of the pod's cgroup, or 0 if a container is unlimited.
template <class Amount> std::int64_t pod_limit(corev1::pod pod, Amount amount_in) {
  const auto limit_of = [&](corev1::resource_requirements resources) { return amount_in(resources.limits()); };
  const auto overhead = amount_in(pod.spec().overhead());
  if (const auto whole = limit_of(pod.spec().resources()); whole > 0) return whole + overhead;
  for (auto& c : containers_of(pod))
    if (c.kind != container_kind::ephemeral && limit_of(c.spec.resources()) <= 0) return 0;
  return peak_amount(pod, limit_of) + overhead;
}

} // namespace

std::optional<std::int64_t> volume_group(corev1::pod pod) {
  auto group = pod.spec().security_context().fs_group().value_or(-1);
  return group < 0 ? std::nullopt : std::optional(group);
}

corev1::seccomp_profile effective_seccomp_profile(corev1::pod pod, corev1::container container) {
  return first_set(container.security_context().seccomp_profile(), pod.spec().security_context().seccomp_profile());
}

std::string termination_message_path(corev1::container container) {
  auto path = container.termination_message_path();
  return std::string(path.empty() ? "/dev/termination-log" : path);
}

oci::resources container_limits(corev1::pod pod, corev1::container container, const node_memory& node) {
  oci::resources r;
  auto limit = effective_limit(container.resources(), pod.spec().resources(), "cpu");
  r.cpu_shares = cpu_shares(milli_cpu_request(container.resources(), limit));
  r.cpu_period_us = 100'000;
  r.cpu_quota_us = cpu_quota_us(limit.milli(), r.cpu_period_us);
  r.memory_limit_bytes = effective_limit(container.resources(), pod.spec().resources(), "memory").value();
  r.oom_score_adj = oom_score_adj(pod, container, node.bytes);
  r.swap_limit_bytes = swap_limit(pod, container, node);
  r.huge_pages = huge_page_limits(container, node);
  return r;
}

oci::resources pod_limits(corev1::pod pod) {
  auto request = pod.spec().resources().requests()["cpu"].milli();
  if (request <= 0) request = peak_amount(pod, [](auto each) { return milli_cpu_request(each, each.limits()["cpu"]); });
  oci::resources r;
  r.cpu_shares = cpu_shares(request > 0 ? request + pod.spec().overhead()["cpu"].milli() : 0);
  r.cpu_period_us = 100'000;
  r.cpu_quota_us = cpu_quota_us(pod_limit(pod, [](auto amounts) { return amounts["cpu"].milli(); }));
  r.memory_limit_bytes = pod_limit(pod, [](auto amounts) { return amounts["memory"].value(); });
  return r;
}

error_or<oci::container_config> container_config_of(corev1::pod pod, const container_ref& container,
                                                    container_inputs in) {
  if (auto complaint = root_complaint(pod, container, in); !complaint.empty()) return tl::unexpected(complaint);
  const auto spec = container.spec;
  oci::container_config c;
  c.name = container.name();
  c.attempt = in.attempt;
  c.image = spec.image();
  c.image_ref = std::move(in.image_ref);
  c.env = std::move(in.env);
  if (auto done = expand_command_line(pod, spec, c); !done) return tl::unexpected(done.error());
  c.working_dir = spec.working_dir();
  c.mounts = std::move(in.mounts);
  c.devices = std::move(in.devices);
  c.cdi_devices = std::move(in.cdi_devices);
  c.annotations = std::move(in.annotations);
  c.labels = {{"io.kubernetes.container.name", c.name},
              {"io.kubernetes.pod.name", std::string(pod.name())},
              {"io.kubernetes.pod.namespace", std::string(pod.ns())},
              {"io.kubernetes.pod.uid", std::string(pod.uid())}};
  c.annotations.emplace(oci::grace_annotation,
                        std::to_string(pod.spec().termination_grace_period_seconds().value_or(30)));
  if (const auto exit = pod.annotations().find("troupe.dev/hollow-exit"))
    c.annotations.emplace("troupe.dev/hollow-exit", *exit);
  c.log_path = std::move(in.log_path);
  c.stop_signal = spec.lifecycle().stop_signal().value_or("");
  c.tty = spec.tty();
  c.in = spec.stdin_();
  c.in_once = spec.stdin_once();
  c.secure = security_of(pod, spec);
  auto seccomp = seccomp_of(pod, spec, in);
  if (!seccomp) return tl::unexpected(seccomp.error());
  c.secure.seccomp = std::move(*seccomp);
  c.limits = container_limits(pod, spec, in.memory);
  c.termination_message = std::move(in.termination_message);
  c.fallback_to_logs = spec.termination_message_policy() == "FallbackToLogsOnError";
  c.target = std::move(in.target);
  return c;
}

oci::sandbox_config sandbox_config_of(corev1::pod pod, std::uint32_t attempt, const cluster_dns& dns,
                                      std::string_view logs_dir) {
  oci::sandbox_config s;
  s.name = pod.name();
  s.ns = pod.ns();
  s.uid = pod.uid();
  s.attempt = attempt;
  s.host_network = pod.spec().host_network();
  s.host_pid = pod.spec().host_pid();
  s.host_ipc = pod.spec().host_ipc();
  s.share_processes = pod.spec().share_process_namespace().value_or(false);
  for (auto& container : containers_of(pod))
    s.privileged |= container.spec.security_context().privileged().value_or(false);
  if (!s.host_network) s.hostname = pod_hostname(pod, dns.domain);
  s.dns = pod_dns(pod, dns);
  s.ports = host_ports(pod);
  s.labels = {
      {"io.kubernetes.pod.name", s.name}, {"io.kubernetes.pod.namespace", s.ns}, {"io.kubernetes.pod.uid", s.uid}};
  for (auto [key, value] : pod.annotations())
    s.annotations.emplace(key, value);
  for (auto entry : pod.spec().security_context().sysctls())
    s.sysctls.emplace(entry.name(), entry.value());
  if (!logs_dir.empty()) s.log_directory = log_directory(logs_dir, pod);
  s.cgroup_parent = cgroup_parent(pod);
  s.limits = pod_limits(pod);
  return s;
}

} // namespace troupe::policies::node
