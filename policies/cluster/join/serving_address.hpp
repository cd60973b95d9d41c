#pragma once
#include "policies/framework/node_record.hpp"

namespace troupe::policies::joining {

/// Returns the IP addresses for a node's certificate, by which clients verify its kubelet. A node chooses its own
/// address, so a worker gets none with which it could impersonate an API server.
[[nodiscard]] std::vector<std::string> serving_addresses(const cluster::node_record& node,
                                                         const std::vector<cluster::node_record>& members,
                                                         std::vector<std::string> api_addresses);

} // namespace troupe::policies::joining
