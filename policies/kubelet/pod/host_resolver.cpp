#include "policies/kubelet/pod/host_resolver.hpp"
#include "policies/kubelet/pod/pod_network.hpp"
#include "policies/kubelet/pod/pod_record.hpp"

namespace troupe::policies::node {

namespace {

bool may_serve_dns(corev1::pod pod) {
  constexpr int dns_port = 53;
  for (const auto& container : containers_of(pod))
    for (const auto port : container.spec.ports())
      if (port.container_port_() == dns_port || port.host_port() == dns_port) return true;
  return pod.ns() == "kube-system";
}

} // namespace

oci::dns_config host_resolver_for(corev1::pod pod, const host_resolvers& host) {
  if (pod.spec().host_network()) return host.usual;
  auto out = host.reachable;
  if (names_only_a_stub(host.usual) && !host.cluster_dns.empty() && !may_serve_dns(pod))
    out.servers = {host.cluster_dns};
  return out;
}

} // namespace troupe::policies::node
