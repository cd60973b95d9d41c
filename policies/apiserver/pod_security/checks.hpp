#pragma once
#include "policies/apiserver/pod_security/subject.hpp"

/// The checks of the standards, each named as Kubernetes names it; a number at the end is the minor version that
/// brought it in that form (see evaluate.cpp).
namespace troupe::policies::pod_security {

// host.cpp
[[nodiscard]] verdict host_namespaces(const subject& pod);
[[nodiscard]] verdict host_ports(const subject& pod);
[[nodiscard]] verdict host_probes(const subject& pod);
[[nodiscard]] verdict windows_host_process(const subject& pod);

// volumes.cpp
[[nodiscard]] verdict host_path_volumes(const subject& pod);
[[nodiscard]] verdict restricted_volumes(const subject& pod);

// privileges.cpp
[[nodiscard]] verdict privileged(const subject& pod);
[[nodiscard]] verdict privilege_escalation(const subject& pod);
[[nodiscard]] verdict privilege_escalation_25(const subject& pod);
[[nodiscard]] verdict baseline_capabilities(const subject& pod);
[[nodiscard]] verdict restricted_capabilities(const subject& pod);
[[nodiscard]] verdict restricted_capabilities_25(const subject& pod);

// identity.cpp
[[nodiscard]] verdict run_as_non_root(const subject& pod);
[[nodiscard]] verdict run_as_non_root_35(const subject& pod);
[[nodiscard]] verdict run_as_user(const subject& pod);
[[nodiscard]] verdict run_as_user_35(const subject& pod);

// kernel.cpp
[[nodiscard]] verdict proc_mount(const subject& pod);
[[nodiscard]] verdict proc_mount_35(const subject& pod);
[[nodiscard]] verdict sysctls(const subject& pod);
[[nodiscard]] verdict sysctls_27(const subject& pod);
[[nodiscard]] verdict sysctls_29(const subject& pod);
[[nodiscard]] verdict sysctls_32(const subject& pod);

// confinement.cpp
[[nodiscard]] verdict app_armor(const subject& pod);
[[nodiscard]] verdict selinux(const subject& pod);
[[nodiscard]] verdict selinux_31(const subject& pod);

// seccomp.cpp
[[nodiscard]] verdict seccomp_annotations(const subject& pod);
[[nodiscard]] verdict baseline_seccomp(const subject& pod);
[[nodiscard]] verdict restricted_seccomp(const subject& pod);
[[nodiscard]] verdict restricted_seccomp_25(const subject& pod);

} // namespace troupe::policies::pod_security
