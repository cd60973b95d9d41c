#pragma once
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

void check_signer(report& out, const field_path& at, std::string_view name);
/// The name of a ClusterTrustBundle starts with that of its signer, if it has one.
[[nodiscard]] messages is_trust_bundle_name(std::string_view name, std::string_view signer);

// Rules that a `podCertificate` source shares with its PodCertificateRequests.
inline constexpr std::int64_t pod_certificate_seconds_min = 3600;
[[nodiscard]] std::int64_t pod_certificate_seconds_max(std::string_view signer);
void check_signer_annotations(report& out, const field_path& at, const json::object* annotations);

} // namespace troupe::policies::validation
