#pragma once
#include "policies/api/object.hpp"
#include <string>
#include <string_view>
#include <vector>

/// The content of ClusterTrustBundles.
namespace troupe::policies::trust {

inline const api::group_resource bundles_type{"certificates.k8s.io", "clustertrustbundles"};

struct pem_block {
  std::string type; ///< Such as "CERTIFICATE"
  bool has_headers = false;
  std::string der;
};

/// Skips malformed blocks and the text between blocks.
[[nodiscard]] std::vector<pem_block> parse_pem(std::string_view pem);
[[nodiscard]] std::string certificate_pem(std::string_view der);
/// Returns why the block cannot be a trust anchor, in Kubernetes' words, or an empty string.
[[nodiscard]] std::string anchor_error(const pem_block& block);

} // namespace troupe::policies::trust
