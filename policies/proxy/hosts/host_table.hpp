#pragma once
#include "policies/api/object_table.hpp"
#include "policies/framework/controller/plan.hpp"
#include "policies/framework/node_record.hpp"
#include <map>
#include <set>

/// Which hosts serve which traffic. Several hosts, which are processes, can share one machine and its address.
namespace troupe::policies::traffic {

using cluster::component;
using cluster::component_set;

inline const api::group_resource nodes_type{"", "nodes"}, leases_type{"coordination.k8s.io", "leases"},
    services_type{"", "services"}, slices_type{"discovery.k8s.io", "endpointslices"};

struct host {
  std::string name, address;
  component_set running;  ///< Assigned and not disabled
  component_set disabled; ///< On this host or in the whole cluster
  bool upgraded = true;   ///< Its release supports placement.
  bool live = true;       ///< Its process is connected.
};

struct host_table {
  std::multimap<std::string, host, std::less<>> by_address;
  component_set disabled; ///< In the whole cluster
};

/// `live` has the IDs of the connected members.
[[nodiscard]] host_table host_table_of(const std::vector<cluster::node_record>& members,
                                       const std::set<std::uint64_t>& live);

/// The objects in whose annotations hosts report their ports.
struct host_reports {
  const api::object_table &nodes, &leases;

  /// Returns the empty string if the object or the annotation is missing.
  [[nodiscard]] std::string_view of(const host& reporter, std::string_view annotation) const;
};

/// Whether `plan_host_leases` has created the Lease. The Leases of kubelets are in the same namespace.
[[nodiscard]] bool is_host_lease(const api::object& lease);

/// Creates a Lease for each host that has ports to report but no Node, and deletes those that are no longer needed.
[[nodiscard]] controllers::plan plan_host_leases(const host_table& hosts, const host_reports& reports);

/// Records on a Node what the other processes of its machine serve, or what none of them does. Load balancers use this.
[[nodiscard]] controllers::plan plan_node_annotations(const api::object& node, const host_table& hosts,
                                                      const host_reports& reports);

/// Returns the entries of an Ingress's status for the hosts that serve Ingresses and have no Node.
[[nodiscard]] api::json::array nodeless_ingress_entries(const host_table& hosts, const host_reports& reports);

/// Whether this member must write its machine's routes to pods. A kubelet does that where there is one. Elsewhere, the
/// first member of the machine that sends traffic to pods does.
[[nodiscard]] bool writes_pod_routes(const std::vector<cluster::node_record>& members, std::uint64_t id);

} // namespace troupe::policies::traffic
