#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/proxy/hosts/host_table.hpp"

/// The Service `kube-dns` and its endpoints, which are the hosts that run the built-in DNS server.
namespace troupe::policies::traffic {

inline const api::object_key dns_service_key{"kube-system", "kube-dns"};

/// Limits the size of the slice that all nodes receive whenever a host comes or goes.
inline constexpr std::size_t dns_endpoints_max = 100;

[[nodiscard]] api::json::object dns_service(std::string_view address);

/// Returns one EndpointSlice for each port that DNS servers use. A server that is draining is terminating but serving.
[[nodiscard]] std::vector<api::json::object> dns_slices(const host_table& hosts, const host_reports& reports);

/// Writes the slices of `service`, which may be null. A Service with a selector belongs to another DNS server and gets
/// none. If DNS is disabled, the Service is deleted too, unless a user has created or changed it.
[[nodiscard]] controllers::plan plan_dns_service(const api::object_ptr& service, const api::object_table& slices,
                                                 const host_table& hosts, const host_reports& reports);

// NetworkPolicies usually allow DNS by selecting the kube-dns pods or port 53. The built-in DNS runs on hosts and on
// another port, so a CNI plugin that enforces such a policy would block it. A companion policy allows its addresses.

inline const api::group_resource network_policies_type{"networking.k8s.io", "networkpolicies"};

struct dns_access_view {
  const api::object_table &policies, &namespaces, &slices;
  std::string_view dns_address; ///< If empty, no policy needs a companion.
};

/// Returns the key of a companion's source, or nothing for any other policy.
[[nodiscard]] std::optional<api::object_key> source_of_companion(const api::object& policy);

/// Creates, updates or deletes the companion of a policy. For a companion, deletes it if its source is gone.
[[nodiscard]] controllers::plan plan_dns_access(const dns_access_view& view, const api::object_key& key);

/// Copies the data of the ConfigMap kube-dns to the annotation of the Service kube-dns. Either object may be null.
/// Invalid data gets a Warning Event, and the previous settings stay in effect.
[[nodiscard]] controllers::plan plan_dns_settings(const api::object_ptr& config_map, const api::object_ptr& service,
                                                  std::string_view cluster_domain);

/// Copies the data of the ConfigMaps coredns and coredns-custom to another annotation of the Service, which may be
/// null. A ConfigMap with unsupported parts gets a Warning Event.
[[nodiscard]] controllers::plan plan_coredns_settings(const api::object_table& config_maps,
                                                      const api::object_ptr& service);

} // namespace troupe::policies::traffic
