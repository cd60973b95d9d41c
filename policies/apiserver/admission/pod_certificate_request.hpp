#pragma once
#include "policies/apiserver/admission/plugins.hpp"

// The part of NodeRestriction that lets signers trust the pod, ServiceAccount and node in a PodCertificateRequest.
namespace troupe::policies::admission {

void find_certificate_subjects(const request& req, references& out);
[[nodiscard]] outcome check_certificate_subjects(const request& req, const lookup& view, std::string_view node);

} // namespace troupe::policies::admission
