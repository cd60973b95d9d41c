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

/// Copies the data of the ConfigMap kube-dns to the annotation of the Service kube-dns. Either object may be null.
/// Invalid data gets a Warning Event, and the previous settings stay in effect.
[[nodiscard]] controllers::plan plan_dns_settings(const api::object_ptr& config_map, const api::object_ptr& service,
                                                  std::string_view cluster_domain);

/// Copies the data of the ConfigMaps coredns and coredns-custom to another annotation of the Service, which may be
/// null. A ConfigMap with unsupported parts gets a Warning Event.
[[nodiscard]] controllers::plan plan_coredns_settings(const api::object_table& config_maps,
                                                      const api::object_ptr& service);

} // namespace troupe::policies::traffic
