#pragma once
#include "policies/api/views/core_v1.hpp"
#include "policies/runtime/interface/config.hpp"
#include <string>
#include <string_view>
#include <vector>

/// What a pod is called and whom it asks for names.
namespace troupe::policies::node {

/// Cluster facts that every pod's resolv.conf needs.
struct cluster_dns {
  std::vector<std::string> servers; ///< addresses of the cluster's DNS; empty: there is none
  std::string domain = "cluster.local";
  oci::dns_config host;             ///< the node's own resolv.conf
};

/// By dnsPolicy and dnsConfig; at most 3 servers, 32 search domains of 2048 characters together.
[[nodiscard]] oci::dns_config pod_dns(corev1::pod pod, const cluster_dns& cluster);
/// The messages of DNSConfigForming Events, if those limits drop entries.
[[nodiscard]] std::vector<std::string> dns_warnings(corev1::pod pod, const cluster_dns& cluster);
/// Reads the text of a resolv.conf.
[[nodiscard]] oci::dns_config parse_resolv_conf(std::string_view text);
/// Whether all its servers are the stub of systemd-resolved, which listens on the host's loopback interface.
[[nodiscard]] bool names_only_a_stub(const oci::dns_config& dns);

/// `spec.hostname` or the pod's name, at most 63 characters; with setHostnameAsFQDN the whole name.
[[nodiscard]] std::string pod_hostname(corev1::pod pod, std::string_view cluster_domain);
/// "<hostname>.<subdomain>.<ns>.svc.<domain>", or empty without a subdomain.
[[nodiscard]] std::string pod_fqdn(corev1::pod pod, std::string_view cluster_domain);

/// The pod's /etc/hosts. With host network the node's file comes first, as `node_hosts`.
[[nodiscard]] std::string hosts_file(corev1::pod pod, const std::vector<std::string>& ips,
                                     std::string_view cluster_domain, std::string_view node_hosts);

/// Ports of app and init containers that ask for a host port; with host network none, they are there anyway.
[[nodiscard]] std::vector<oci::port_mapping> host_ports(corev1::pod pod);

/// Returns the addresses for a pod's status: the first of each family, with the family of the node's address first.
[[nodiscard]] std::vector<std::string> pod_ips(bool host_network, const std::vector<std::string>& of_sandbox,
                                               const std::vector<std::string>& of_node);

} // namespace troupe::policies::node
