#pragma once
#include "policies/framework/identity.hpp"

namespace troupe::policies::cluster {

/// About whom somebody may ask who comes to a node's own port, past all API servers and their roles.
enum class visitor : std::uint8_t {
  refused,
  own_node, ///< the node that shows its own certificate, and that node alone
  everybody ///< an administrator of the cluster
};

/// `who` is what the certificate says, which was verified against the cluster's CA.
[[nodiscard]] visitor visitor_of(const certificate_subject& who, const node_identity& host);

} // namespace troupe::policies::cluster
