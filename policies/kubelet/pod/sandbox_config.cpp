#include "policies/kubelet/pod/sandbox_config.hpp"
#include "policies/kubelet/pod/container_config.hpp"
#include "policies/kubelet/pod/resources.hpp"
#include "policies/kubelet/volumes/volume_place.hpp"

namespace troupe::policies::node {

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
