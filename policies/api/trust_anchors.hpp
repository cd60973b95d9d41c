#pragma once
#include "policies/api/object.hpp"
#include "policies/text/error.hpp"
#include <string>
#include <string_view>
#include <vector>

/// The content of ClusterTrustBundles.
namespace troupe::policies::trust {

inline const api::group_resource bundles_type{"certificates.k8s.io", "clustertrustbundles"};
inline constexpr std::string_view serving_signer = "kubernetes.io/kube-apiserver-serving";

/// The bundle with the CAs of the API servers. As in Kubernetes, its name ends with a hash of the content.
[[nodiscard]] api::json::object serving_bundle(std::string_view pem);

struct pem_block {
  std::string type; ///< Such as "CERTIFICATE"
  bool has_headers = false;
  std::string der;
};

/// Skips malformed blocks and the text between blocks.
[[nodiscard]] std::vector<pem_block> parse_pem(std::string_view pem);
[[nodiscard]] std::string encode_pem(std::string_view type, std::string_view content);
[[nodiscard]] std::string certificate_pem(std::string_view der);
/// Splits a bundle into the PEM text of each certificate.
[[nodiscard]] std::vector<std::string> certificates_in(std::string_view bundle);
/// Whether two bundles are equal or have a certificate in common, as those before and after a rotation step do.
[[nodiscard]] bool bundles_overlap(std::string_view first, std::string_view second);
/// Checks that the block can be a trust anchor. The errors are those of Kubernetes.
[[nodiscard]] error_or<> check_anchor(const pem_block& block);

} // namespace troupe::policies::trust
