#pragma once
#include "policies/api/object.hpp"
#include "policies/api/time.hpp"
#include "policies/text/error.hpp"
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The content of PodCertificateRequests.
namespace troupe::policies::trust {

inline const api::group_resource pod_requests_type{"certificates.k8s.io", "podcertificaterequests"};

/// Returns "Pending", "Issued", "Denied" or "Failed".
[[nodiscard]] std::string_view request_state(const api::json::object& request);

/// Checks that a PKCS#10 request in DER can be a `stubPKCS10Request`.
[[nodiscard]] error_or<> check_pkcs10_stub(std::string_view der);
/// Whether a certificate and a PKCS#10 request, both in DER, have the same public key.
[[nodiscard]] bool has_requested_key(std::string_view certificate, std::string_view request);

struct certificate_facts {
  api::time_point not_before{}, not_after{};
  std::vector<std::string> dns_names{}, email_addresses{};
};
[[nodiscard]] std::optional<certificate_facts> parse_certificate(std::string_view der);

} // namespace troupe::policies::trust
