#pragma once
#include "policies/api/object_table.hpp"
#include "policies/api/views/core_v1.hpp"
#include "policies/cloud_controller/protocol.hpp"

/// What the cloud controller asks for and writes about Services of the type LoadBalancer.
namespace troupe::policies::cloud {

/// Holds a Service until its load balancer is gone.
inline constexpr std::string_view cleanup_finalizer = "service.kubernetes.io/load-balancer-cleanup";

[[nodiscard]] bool wants_balancer(corev1::service service, const provider_facts& provider) noexcept;
[[nodiscard]] bool has_cleanup_finalizer(corev1::service service) noexcept;
/// It has the finalizer, and is being deleted or no longer of the type.
[[nodiscard]] bool needs_cleanup(corev1::service service) noexcept;
/// A merge patch, for this version of the Service alone.
[[nodiscard]] json::object finalizer_patch(const api::object& service, bool present);

/// What providers are told of a node; nothing for one that is kept out of load balancers.
[[nodiscard]] std::optional<json::object> balancer_node(corev1::node node);
[[nodiscard]] json::array balancer_nodes(const api::object_table& nodes);
/// Says of each node how many ready endpoints of these slices it has.
void count_endpoints(json::array& nodes, const std::vector<api::object_ptr>& slices);

/// Changes with all that a provider may look at of the Service itself.
[[nodiscard]] std::uint64_t spec_fingerprint(const api::object& service);
/// The request `ensureLoadBalancer`. Its `version` changes with the Service and with the nodes.
[[nodiscard]] json::object ensure_request(const api::object& service, json::array nodes);

/// Changes with what the controller writes into the status.
[[nodiscard]] std::uint64_t status_fingerprint(const api::object& service);
/// A merge patch of the status to the `ingress` and `announce` of an answer; nothing if it says that already. An empty
/// answer takes the addresses away.
[[nodiscard]] std::optional<json::object> status_patch(const api::object& service, const json::object& answered,
                                                       api::time_point now);

} // namespace troupe::policies::cloud
