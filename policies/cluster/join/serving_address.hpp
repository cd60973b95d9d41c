#pragma once
#include "policies/api/object.hpp"
#include "policies/framework/node_record.hpp"

namespace troupe::policies::joining {

/// What a worker must not impersonate, besides the other members.
struct reserved_names {
  std::vector<std::string> api_addresses{};    ///< Those in the API server's certificate
  std::string cidrs{};                         ///< The Service and pod CIDRs, separated by commas
  std::vector<api::object_ptr> node_objects{}; ///< These include the Nodes of stock kubelets.
  std::vector<api::object_ptr> service_cidrs{};
};

/// Whether the connection proves that the node has the address that it claims. `source` is the client's address.
[[nodiscard]] bool connects_from_own_address(const cluster::node_record& node, std::string_view source);

/// Returns the IP addresses for a node's certificate, by which clients verify its kubelet. A node chooses its own
/// address, so a worker gets none of an API server, a Service or a pod. It gets that of another node only if it
/// connects from there, as two nodes on one machine do.
[[nodiscard]] std::vector<std::string> serving_addresses(const cluster::node_record& node, std::string_view source,
                                                         const std::vector<cluster::node_record>& members,
                                                         const reserved_names& reserved);

} // namespace troupe::policies::joining
