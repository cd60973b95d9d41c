#include "policies/apiserver/pod_security/checks.hpp"
#include "policies/api/label_syntax.hpp"
#include "policies/api/pod.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::policies::pod_security {

namespace {

template <class List> std::string quote_all(const List& list) {
  return list.empty() ? std::string() : fmt::format("\"{}\"", fmt::join(list, "\", \""));
}

} // namespace

std::string in_quotes(const names& list) { return quote_all(list); }
std::string in_quotes(const sorted_names& list) { return quote_all(list); }

std::string counted(std::string_view one, std::string_view many, const names& list) {
  return fmt::format("{} {}", list.size() == 1 ? one : many, quote_all(list));
}

std::string setters(bool pod, const names& containers) {
  if (containers.empty()) return pod ? "pod" : "";
  return (pod ? "pod and " : "") + counted("container", "containers", containers);
}

namespace {

constexpr std::string_view app_armor_annotation = "container.apparmor.security.beta.kubernetes.io/";

/// Whether the profile turns confinement off. If so, adds its type to `types`.
bool unconfined(corev1::app_armor_profile profile, sorted_names& types) {
  if (!profile || profile.type() == "RuntimeDefault" || profile.type() == "Localhost") return false;
  types.emplace(profile.type());
  return true;
}

/// Annotations from before there was a field, as `key="value"`.
sorted_names unconfined_annotations(const subject& pod) {
  sorted_names out;
  for (const auto [key, value] : pod.metadata.annotations()) {
    if (!key.starts_with(app_armor_annotation)) continue;
    if (value.empty() || value == "runtime/default" || value.starts_with("localhost/")) continue;
    out.insert(fmt::format("{}={}", key, api::quote_string(value)));
  }
  return out;
}

/// What SELinux options are set that lead out of the confinement of containers.
struct selinux_options {
  sorted_names types;
  bool user = false, role = false;

  bool bad(corev1::se_linux_options options, int version) {
    const auto type = options.type();
    bool known = type.empty() || type == "container_t" || type == "container_init_t" || type == "container_kvm_t" ||
                 (type == "container_engine_t" && version >= 31);
    const bool sets_user = !options.user().empty(), sets_role = !options.role().empty();
    if (!known) types.emplace(type);
    user |= sets_user;
    role |= sets_role;
    return !known || sets_user || sets_role;
  }
  std::string text() const {
    names parts;
    if (!types.empty()) parts.push_back(counted("type", "types", names(types.begin(), types.end())));
    if (user) parts.emplace_back("user may not be set");
    if (role) parts.emplace_back("role may not be set");
    return fmt::format("{}", fmt::join(parts, "; "));
  }
};

verdict check_selinux(const subject& pod, int version) {
  selinux_options set;
  bool whole = set.bad(pod.spec.security_context().se_linux_options(), version);
  const auto containers = pod.containers_where(
      [&](corev1::container container) { return set.bad(container.security_context().se_linux_options(), version); });
  auto who = setters(whole, containers);
  if (who.empty()) return {};
  return violation{"seLinuxOptions",
                   fmt::format("{} set forbidden securityContext.seLinuxOptions: {}", who, set.text())};
}

} // namespace

verdict app_armor(const subject& pod) {
  sorted_names types;
  bool whole = unconfined(pod.spec.security_context().app_armor_profile(), types);
  const auto containers = pod.containers_where(
      [&](corev1::container container) { return unconfined(container.security_context().app_armor_profile(), types); });
  auto annotations = unconfined_annotations(pod);
  auto who = setters(whole, containers);
  if (!annotations.empty())
    who += fmt::format("{}{}", who.empty() ? "" : " and ", annotations.size() == 1 ? "annotation" : "annotations");
  if (who.empty()) return {};
  names values(types.begin(), types.end());
  values.insert(values.end(), annotations.begin(), annotations.end());
  return violation{values.size() == 1 ? "forbidden AppArmor profile" : "forbidden AppArmor profiles",
                   fmt::format("{} must not set AppArmor profile type to {}", who, in_quotes(values))};
}

verdict selinux(const subject& pod) { return check_selinux(pod, 0); }
verdict selinux_31(const subject& pod) { return check_selinux(pod, 31); }

namespace {

/// Hosts that a probe or a lifecycle handler is sent to instead of the pod.
template <class Handler> bool collect_hosts(std::initializer_list<Handler> handlers, sorted_names& out) {
  bool found = false;
  for (const auto handler : handlers)
    for (const auto host : {handler.http_get().host(), handler.tcp_socket().host()})
      if (!host.empty()) {
        out.emplace(host);
        found = true;
      }
  return found;
}

} // namespace

verdict host_namespaces(const subject& pod) {
  names set;
  if (pod.spec.host_network()) set.emplace_back("hostNetwork=true");
  if (pod.spec.host_pid()) set.emplace_back("hostPID=true");
  if (pod.spec.host_ipc()) set.emplace_back("hostIPC=true");
  if (set.empty()) return {};
  return violation{"host namespaces", fmt::format("{}", fmt::join(set, ", "))};
}

verdict host_ports(const subject& pod) {
  sorted_names ports; // sorted as texts, as Kubernetes does
  const auto containers = pod.containers_where([&](corev1::container container) {
    bool uses = false;
    for (const auto port : container.ports())
      if (port.host_port() != 0) {
        ports.insert(std::to_string(port.host_port()));
        uses = true;
      }
    return uses;
  });
  if (containers.empty()) return {};
  return violation{"hostPort", fmt::format("{} {} {} {}", counted("container", "containers", containers),
                                           containers.size() == 1 ? "uses" : "use",
                                           ports.size() == 1 ? "hostPort" : "hostPorts", fmt::join(ports, ", "))};
}

verdict host_probes(const subject& pod) {
  sorted_names hosts;
  const auto found = pod.containers_where([&](corev1::container c) {
    const bool in_probes = collect_hosts({c.liveness_probe(), c.readiness_probe(), c.startup_probe()}, hosts);
    return collect_hosts({c.lifecycle().post_start(), c.lifecycle().pre_stop()}, hosts) || in_probes;
  });
  const sorted_names containers(found.begin(), found.end());
  if (containers.empty()) return {};
  names listed(containers.begin(), containers.end());
  return violation{
      "probe or lifecycle host",
      fmt::format("{} {} {} {}", counted("container", "containers", listed), listed.size() == 1 ? "uses" : "use",
                  hosts.size() == 1 ? "probe or lifecycle host" : "probe or lifecycle hosts", in_quotes(hosts))};
}

verdict windows_host_process(const subject& pod) {
  const auto is_host_process = [](auto holder) {
    return holder.security_context().windows_options().host_process().value_or(false);
  };
  auto who = setters(is_host_process(pod.spec), pod.containers_where(is_host_process));
  if (who.empty()) return {};
  return violation{"hostProcess", who + " must not set securityContext.windowsOptions.hostProcess=true"};
}

verdict run_as_non_root(const subject& pod) {
  const auto whole = pod.spec.security_context().run_as_non_root();
  names silent;
  const auto refusing = pod.containers_where([&](corev1::container container) {
    const auto own = container.security_context().run_as_non_root();
    if (!own.has_value() && !whole.value_or(false)) silent.emplace_back(container.name());
    return own == false;
  });
  constexpr auto reason = "runAsNonRoot != true";
  if (auto who = setters(whole == false, refusing); !who.empty())
    return violation{reason, who + " must not set securityContext.runAsNonRoot=false"};
  if (silent.empty()) return {};
  return violation{reason, fmt::format("pod or {} must set securityContext.runAsNonRoot=true",
                                       counted("container", "containers", silent))};
}

verdict run_as_non_root_35(const subject& pod) { return pod.own_users() ? verdict{} : run_as_non_root(pod); }

verdict run_as_user(const subject& pod) {
  const auto as_root = [](auto holder) { return holder.security_context().run_as_user() == 0; };
  auto who = setters(as_root(pod.spec), pod.containers_where(as_root));
  if (who.empty()) return {};
  return violation{"runAsUser=0", who + " must not set runAsUser=0"};
}

verdict run_as_user_35(const subject& pod) { return pod.own_users() ? verdict{} : run_as_user(pod); }

namespace {

/// Sysctls that touch nothing outside the pod, with the minor version whose policy allows them first.
constexpr std::pair<std::string_view, int> safe_sysctls[] = {{"kernel.shm_rmid_forced", 0},
                                                             {"net.ipv4.ip_local_port_range", 0},
                                                             {"net.ipv4.tcp_syncookies", 0},
                                                             {"net.ipv4.ping_group_range", 0},
                                                             {"net.ipv4.ip_unprivileged_port_start", 0},
                                                             {"net.ipv4.ip_local_reserved_ports", 27},
                                                             {"net.ipv4.tcp_keepalive_time", 29},
                                                             {"net.ipv4.tcp_fin_timeout", 29},
                                                             {"net.ipv4.tcp_keepalive_intvl", 29},
                                                             {"net.ipv4.tcp_keepalive_probes", 29},
                                                             {"net.ipv4.tcp_rmem", 32},
                                                             {"net.ipv4.tcp_wmem", 32}};

verdict check_sysctls(const subject& pod, int version) {
  names forbidden;
  for (const auto sysctl : pod.spec.security_context().sysctls()) {
    const auto name = sysctl.name();
    bool safe = std::any_of(std::begin(safe_sysctls), std::end(safe_sysctls),
                            [&](auto& known) { return known.first == name && known.second <= version; });
    if (!safe) forbidden.emplace_back(name);
  }
  if (forbidden.empty()) return {};
  return violation{"forbidden sysctls", fmt::format("{}", fmt::join(forbidden, ", "))};
}

} // namespace

verdict proc_mount(const subject& pod) {
  sorted_names types;
  const auto containers = pod.containers_where([&](corev1::container container) {
    const auto type = container.security_context().proc_mount().value_or("Default");
    if (type != "Default") types.emplace(type);
    return type != "Default";
  });
  if (containers.empty()) return {};
  return violation{"procMount", fmt::format("{} must not set securityContext.procMount to {}",
                                            counted("container", "containers", containers), in_quotes(types))};
}

verdict proc_mount_35(const subject& pod) { return pod.own_users() ? verdict{} : proc_mount(pod); }

verdict sysctls(const subject& pod) { return check_sysctls(pod, 0); }
verdict sysctls_27(const subject& pod) { return check_sysctls(pod, 27); }
verdict sysctls_29(const subject& pod) { return check_sysctls(pod, 29); }
verdict sysctls_32(const subject& pod) { return check_sysctls(pod, 32); }

namespace {

constexpr std::string_view usual_capabilities[] = {"AUDIT_WRITE", "CHOWN",  "DAC_OVERRIDE",     "FOWNER",  "FSETID",
                                                   "KILL",        "MKNOD",  "NET_BIND_SERVICE", "SETFCAP", "SETGID",
                                                   "SETPCAP",     "SETUID", "SYS_CHROOT"};

/// Containers that add capabilities besides the allowed ones, and which.
struct additions {
  names containers;
  sorted_names capabilities;

  template <class Allowed> additions(const subject& pod, Allowed allowed) {
    containers = pod.containers_where([&](corev1::container container) {
      bool bad = false;
      for (const auto capability : container.security_context().capabilities().add())
        if (!allowed(capability)) {
          capabilities.emplace(capability);
          bad = true;
        }
      return bad;
    });
  }
  std::string text() const {
    return fmt::format("{} must not include {} in securityContext.capabilities.add",
                       counted("container", "containers", containers), in_quotes(capabilities));
  }
};

} // namespace

verdict privileged(const subject& pod) {
  const auto containers = pod.containers_where(
      [](corev1::container container) { return container.security_context().privileged().value_or(false); });
  if (containers.empty()) return {};
  return violation{"privileged",
                   counted("container", "containers", containers) + " must not set securityContext.privileged=true"};
}

verdict privilege_escalation(const subject& pod) {
  const auto containers = pod.containers_where([](corev1::container container) {
    return container.security_context().allow_privilege_escalation().value_or(true);
  });
  if (containers.empty()) return {};
  return violation{"allowPrivilegeEscalation != false", counted("container", "containers", containers) +
                                                            " must set securityContext.allowPrivilegeEscalation=false"};
}

verdict privilege_escalation_25(const subject& pod) { return pod.of_windows() ? verdict{} : privilege_escalation(pod); }

verdict baseline_capabilities(const subject& pod) {
  additions bad(pod, [](std::string_view capability) {
    return std::find(std::begin(usual_capabilities), std::end(usual_capabilities), capability) !=
           std::end(usual_capabilities);
  });
  if (bad.containers.empty()) return {};
  return violation{"non-default capabilities", bad.text()};
}

verdict restricted_capabilities(const subject& pod) {
  const auto keeping = pod.containers_where(
      [](corev1::container container) { return !container.security_context().capabilities().drop().contains("ALL"); });
  additions bad(pod, [](std::string_view capability) { return capability == "NET_BIND_SERVICE"; });
  if (keeping.empty() && bad.containers.empty()) return {};
  std::string detail;
  if (!keeping.empty())
    detail = counted("container", "containers", keeping) + " must set securityContext.capabilities.drop=[\"ALL\"]";
  if (!bad.containers.empty()) detail += (detail.empty() ? "" : "; ") + bad.text();
  return violation{"unrestricted capabilities", detail};
}

verdict restricted_capabilities_25(const subject& pod) {
  return pod.of_windows() ? verdict{} : restricted_capabilities(pod);
}

namespace {

constexpr std::string_view pod_annotation = "seccomp.security.alpha.kubernetes.io/pod",
                           container_annotation = "container.seccomp.security.alpha.kubernetes.io/";

/// Who sets which profiles, and who none.
struct profiles {
  bool pod_bad = false, pod_good = false;
  names bad, unset;
  sorted_names types;

  explicit profiles(const subject& pod) {
    if (const auto profile = pod.spec.security_context().seccomp_profile()) {
      pod_good = confines(profile.type());
      pod_bad = !pod_good;
    }
    bad = pod.containers_where([&](corev1::container container) {
      const auto profile = container.security_context().seccomp_profile();
      if (!profile) unset.emplace_back(container.name());
      return profile && !confines(profile.type());
    });
  }
  /// Records the type if it does not confine.
  bool confines(std::string_view type) {
    if (type == "RuntimeDefault" || type == "Localhost") return true;
    types.emplace(type);
    return false;
  }
  verdict refuse_bad() const {
    auto who = setters(pod_bad, bad);
    if (who.empty()) return {};
    return violation{"seccompProfile",
                     fmt::format("{} must not set securityContext.seccompProfile.type to {}", who, in_quotes(types))};
  }
};

} // namespace

verdict seccomp_annotations(const subject& pod) {
  const auto annotations = pod.metadata.annotations();
  if (annotations.empty()) return {};
  sorted_names forbidden;
  auto look_at = [&](const std::string& key) {
    if (!annotations.contains(key)) return;
    const auto profile = annotations[key];
    if (profile == "runtime/default" || profile == "docker/default" || profile.starts_with("localhost/")) return;
    forbidden.insert(fmt::format("{}={}", key, api::quote_string(profile)));
  };
  look_at(std::string(pod_annotation));
  for (const auto container : api::all_containers(pod.spec))
    look_at(fmt::format("{}{}", container_annotation, container.name()));
  if (forbidden.empty()) return {};
  return violation{
      "seccompProfile",
      fmt::format("forbidden {} {}", forbidden.size() == 1 ? "annotation" : "annotations", fmt::join(forbidden, ", "))};
}

verdict baseline_seccomp(const subject& pod) { return profiles(pod).refuse_bad(); }

verdict restricted_seccomp(const subject& pod) {
  profiles set(pod);
  if (auto bad = set.refuse_bad()) return bad;
  if (set.pod_good || set.unset.empty()) return {};
  return violation{"seccompProfile",
                   fmt::format("pod or {} must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
                               "\"Localhost\"",
                               counted("container", "containers", set.unset))};
}

verdict restricted_seccomp_25(const subject& pod) { return pod.of_windows() ? verdict{} : restricted_seccomp(pod); }

namespace {

constexpr std::string_view harmless_types[] = {"configMap", "csi",   "downwardAPI",           "emptyDir",
                                               "ephemeral", "image", "persistentVolumeClaim", "projected",
                                               "secret"};
/// In the order in which Kubernetes looks for them.
constexpr std::string_view restricted_types[] = {"hostPath",
                                                 "gcePersistentDisk",
                                                 "awsElasticBlockStore",
                                                 "gitRepo",
                                                 "nfs",
                                                 "iscsi",
                                                 "glusterfs",
                                                 "rbd",
                                                 "flexVolume",
                                                 "cinder",
                                                 "cephfs",
                                                 "flocker",
                                                 "fc",
                                                 "azureFile",
                                                 "vsphereVolume",
                                                 "quobyte",
                                                 "azureDisk",
                                                 "photonPersistentDisk",
                                                 "portworxVolume",
                                                 "scaleIO",
                                                 "storageos"};

bool has_source(const json::object& volume, std::string_view type) {
  auto* source = volume.if_contains(type);
  return source && !source->is_null();
}

} // namespace

verdict host_path_volumes(const subject& pod) {
  names volumes;
  for (const auto volume : pod.spec.volumes())
    if (volume.host_path()) volumes.emplace_back(volume.name());
  if (volumes.empty()) return {};
  return violation{"hostPath volumes", counted("volume", "volumes", volumes)};
}

verdict restricted_volumes(const subject& pod) {
  names volumes;
  sorted_names types;
  for (const auto volume : pod.spec.volumes()) {
    auto there = [&](std::string_view type) { return has_source(volume.document(), type); };
    if (std::any_of(std::begin(harmless_types), std::end(harmless_types), there)) continue;
    volumes.emplace_back(volume.name());
    auto type = std::find_if(std::begin(restricted_types), std::end(restricted_types), there);
    types.emplace(type == std::end(restricted_types) ? "unknown" : *type);
  }
  if (volumes.empty()) return {};
  return violation{
      "restricted volume types",
      fmt::format("{} {} {} {}", counted("volume", "volumes", volumes), volumes.size() == 1 ? "uses" : "use",
                  types.size() == 1 ? "restricted volume type" : "restricted volume types", in_quotes(types))};
}

} // namespace troupe::policies::pod_security
