#include "policies/apiserver/registry/core/pod/pod_spec.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::validation {

namespace {

void check_ids(report& out, std::initializer_list<int_field> ids) {
  for (const auto& id : ids)
    if (id.is_set()) out.invalid(id, is_user_id(*id));
}

void check_seccomp(report& out, const corev1::seccomp_profile_field& profile) {
  const auto type = profile.type();
  if (type.empty())
    out.required(type, "type is required when seccompProfile is set");
  else
    check_one_of(out, type, {"Localhost", "RuntimeDefault", "Unconfined"});
  bool named = profile.localhost_profile().is_set();
  if (type == "Localhost") {
    if (!named)
      out.required(profile.localhost_profile(), "must be set when seccomp type is Localhost");
    else
      check_local_path(out, profile.localhost_profile());
  } else if (named) {
    out.invalid_shown(profile.localhost_profile(), shown_as("core.v1.SeccompProfile", profile.raw()),
                      "can only be set when seccomp type is Localhost");
  }
}

/// Only the names: nodes run Linux.
void check_windows(report& out, const corev1::windows_security_context_options_field& options) {
  constexpr std::size_t bytes_max = 64 * 1024;
  check_name_if_present(out, options.gmsa_credential_spec_name(), is_dns_subdomain);
  if (const auto spec = options.gmsa_credential_spec(); spec.is_set()) {
    if (spec.empty())
      out.invalid(spec, "gmsaCredentialSpec cannot be an empty string");
    else if (spec->size() > bytes_max)
      out.invalid(spec, "gmsaCredentialSpec size must be under 64 KiB");
  }
  if (const auto user = options.run_as_user_name(); user.is_set() && user.empty())
    out.invalid(user, "runAsUserName cannot be an empty string");
}

void check_app_armor(report& out, const corev1::app_armor_profile_field& profile) {
  const auto type = profile.type();
  if (type.empty())
    out.required(type, "type is required when appArmorProfile is set");
  else
    check_one_of(out, type, {"Localhost", "RuntimeDefault", "Unconfined"});
  const auto name = profile.localhost_profile();
  bool named = name.is_set();
  constexpr std::size_t bytes_max = 4095;
  if (type == "Localhost") {
    if (name.empty())
      out.required(name, "must be set when AppArmor type is Localhost");
    else if (name->front() == ' ' || name->back() == ' ')
      out.invalid(name, "must not be padded with whitespace");
    if (name->size() > bytes_max) out.too_long(name, bytes_max);
  } else if (named && (type == "RuntimeDefault" || type == "Unconfined")) {
    out.invalid(name, "can only be set when AppArmor type is Localhost");
  }
}

/// `kernel.shm_rmid_forced`, `net/ipv4/ip_local_port_range`: parts of lower case, digits, '-' and '_' between dots or
/// slashes.
bool sysctl_shaped(std::string_view name) {
  constexpr std::size_t length_max = 253;
  if (name.empty() || name.size() > length_max) return false;
  bool start = true;
  for (std::size_t i = 0; i < name.size(); ++i) {
    char c = name[i];
    bool end = i + 1 == name.size() || name[i + 1] == '.' || name[i + 1] == '/';
    if (c == '.' || c == '/') {
      if (start) return false;
      start = true;
      continue;
    }
    if (!text::is_lower_alnum(c) && ((c != '-' && c != '_') || start || end)) return false;
    start = false;
  }
  return !start;
}

void check_sysctls(report& out, const corev1::pod_spec_field& spec) {
  std::set<std::string_view> seen;
  for (const auto& sysctl : spec.security_context().sysctls()) {
    const auto name = sysctl.name();
    if (name.empty())
      out.required(name);
    else if (!sysctl_shaped(*name))
      out.invalid(name, "must have at most 253 characters and match regex "
                        R"(^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$)");
    else if (seen.contains(*name))
      out.duplicate(name);
    seen.insert(*name);
    bool network = name->starts_with("net.") || name->starts_with("net/");
    bool ipc = name->starts_with("kernel.shm") || name->starts_with("kernel.msg") || name == "kernel.sem" ||
               name->starts_with("fs.mqueue.");
    if (network && *spec.host_network()) out.invalid(name, "may not be specified when 'hostNetwork' is true");
    if (ipc && *spec.host_ipc()) out.invalid(name, "may not be specified when 'hostIPC' is true");
  }
}

/// Block devices keep the ids of the host.
void check_mapped_devices(report& out, const corev1::pod_spec_field& spec) {
  for (const auto& list : container_lists(spec))
    for (const auto& container : list) {
      bool fresh = false;
      for (const auto& device : container.volume_devices())
        fresh |= !out.was_there(*device.device_path());
      if (fresh) out.forbidden(container.volume_devices(), "when `hostUsers` is false");
    }
}

void check_escalation(report& out, const corev1::security_context_field& context) {
  if (context.allow_privilege_escalation().value_or(true)) return;
  std::string cached;
  const auto shown_context = [&] {
    if (cached.empty()) cached = shown_as("core.v1.SecurityContext", context.raw());
    return cached;
  };
  if (*context.privileged())
    out.invalid_shown(context, shown_context(),
                      "cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
  for (const auto& capability : context.capabilities().add())
    if (capability == "CAP_SYS_ADMIN" && !out.full())
      out.invalid_shown(context, shown_context(),
                        "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN");
}

} // namespace

void check_container_security(report& out, const corev1::security_context_field& context, bool host_users) {
  check_ids(out, {context.run_as_user(), context.run_as_group()});
  const auto mount = context.proc_mount();
  check_optional_one_of(out, mount, {"Default", "Unmasked"});
  if (host_users && mount == "Unmasked") out.invalid(mount, "`hostUsers` must be false to use `Unmasked`");
  if (const auto seccomp = context.seccomp_profile()) check_seccomp(out, seccomp);
  check_escalation(out, context);
  if (const auto windows = context.windows_options()) check_windows(out, windows);
  if (const auto armor = context.app_armor_profile()) check_app_armor(out, armor);
}

void check_pod_security(report& out, const corev1::pod_spec_field& spec) {
  if (!spec.host_users().value_or(true)) {
    constexpr std::string_view reason = "when `hostUsers` is false";
    if (*spec.host_network()) out.forbidden(spec.host_network(), reason);
    if (*spec.host_pid()) out.forbidden(spec / "HostPID", reason);
    if (*spec.host_ipc()) out.forbidden(spec / "HostIPC", reason);
    check_mapped_devices(out, spec);
  }
  const auto context = spec.security_context();
  if (*spec.share_process_namespace() && *spec.host_pid())
    out.invalid_shown(context / "shareProcessNamespace", "true",
                      "ShareProcessNamespace and HostPID cannot both be enabled");
  if (!context) return;
  check_ids(out, {context.fs_group(), context.run_as_user(), context.run_as_group()});
  for (const auto& id : context.supplemental_groups())
    out.invalid(id, is_user_id(*id));
  check_sysctls(out, spec);
  check_optional_one_of(out, context.fs_group_change_policy(), {"Always", "OnRootMismatch"});
  if (const auto seccomp = context.seccomp_profile()) check_seccomp(out, seccomp);
  if (const auto windows = context.windows_options()) check_windows(out, windows);
  if (const auto armor = context.app_armor_profile()) check_app_armor(out, armor);
  check_optional_one_of(out, context.supplemental_groups_policy(), {"Merge", "Strict"});
  check_optional_one_of(out, context.se_linux_change_policy(), {"MountOption", "Recursive"});
}

} // namespace troupe::policies::validation
