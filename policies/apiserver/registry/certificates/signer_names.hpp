#pragma once
#include "policies/apiserver/validation/report.hpp"

namespace troupe::policies::validation {

void check_signer(report& out, const field_path& at, std::string_view name);
/// The name of a ClusterTrustBundle starts with that of its signer, if it has one.
[[nodiscard]] messages is_trust_bundle_name(std::string_view name, std::string_view signer);

} // namespace troupe::policies::validation
