#include "policies/api/pod_certificates.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include "policies/apiserver/authorization/escalation.hpp"
#include "policies/apiserver/validation/report.hpp"
#include "policies/text/base64.hpp"
#include <fmt/format.h>

namespace troupe::policies::admission {

namespace {

constexpr std::string_view client_signer = "kubernetes.io/kube-apiserver-client";

/// A right on a signer is given by its name, or for all of a domain as "example.com/*".
bool may_with_signer(const request& req, std::string_view verb, std::string_view signer) {
  if (!req.may) return false;
  const api::group_resource signers{"certificates.k8s.io", "signers"};
  return (*req.may)(verb, signers, "", signer) ||
         (*req.may)(verb, signers, "", fmt::format("{}/*", signer.substr(0, signer.find('/'))));
}

/// The DER bytes of a signing request: base64 of a PEM block.
std::optional<std::string> decode_request(std::string_view text) {
  constexpr std::string_view begin = "-----BEGIN CERTIFICATE REQUEST-----", end = "-----END";
  auto pem = troupe::text::decode_base64(text);
  if (!pem) return {};
  auto from = pem->find(begin), to = from == std::string::npos ? from : pem->find(end, from + begin.size());
  if (to == std::string::npos) return {};
  auto body = pem->substr(from + begin.size(), to - from - begin.size());
  std::erase_if(body, [](char c) { return c == '\n' || c == '\r' || c == ' ' || c == '\t'; });
  return troupe::text::decode_base64(body);
}

/// True if the subject has that organization: object identifier 2.5.4.10, and a text of any kind.
bool has_organization(std::string_view der, std::string_view name) {
  constexpr std::string_view organization("\x06\x03\x55\x04\x0a", 5);
  for (auto at = der.find(organization); at != std::string_view::npos; at = der.find(organization, at + 1)) {
    auto value = der.substr(at + organization.size());
    if (value.size() > 2 + name.size() && static_cast<std::size_t>(value[1]) == name.size() &&
        value.substr(2, name.size()) == name)
      return true;
  }
  return false;
}

/// Nobody becomes an administrator of the cluster by a certificate that somebody approves in passing.
outcome check_subject(const request& req) {
  if (api::string_at(*req.object, {"spec", "signerName"}) != client_signer) return {};
  auto der = decode_request(api::string_at(*req.object, {"spec", "request"}));
  if (!der) return refuse(req, "failed to parse CSR: PEM block type must be CERTIFICATE REQUEST");
  if (!has_organization(*der, "system:masters")) return {};
  return refuse(req, fmt::format("use of {} signer with system:masters group is not allowed", client_signer));
}

outcome check_attestation(const request& req) {
  const auto signer = api::string_at(*req.object, {"spec", "signerName"});
  if (signer.empty() || (req.old && authorization::changes_ownership_only(*req.object, *req.old))) return {};
  if (may_with_signer(req, "attest", signer)) return {};
  return refuse(req, fmt::format("user not permitted to attest for signerName \"{}\"", signer));
}

/// These rules need the user and the clock. Kubernetes reports them as validation errors.
outcome check_pod_signing(const request& req) {
  if (!req.old || same_at(*req.object, *req.old, {"status"})) return {};
  api::field_errors errors;
  validation::report out(errors);
  if (const auto signer = api::string_at(*req.old, {"spec", "signerName"}); !may_with_signer(req, "sign", signer))
    out.forbidden(validation::field_path("spec.signerName"),
                  fmt::format(R"(User "{}" is not permitted to "sign" for signer "{}")", req.by.name, signer));
  const auto not_before = api::string_at(*req.object, {"status", "notBefore"});
  if (std::chrono::abs(api::parse_time(not_before).value_or(req.now) - req.now) >= std::chrono::minutes(5))
    out.invalid(validation::field_path("status.notBefore"), not_before,
                "must be set to within 5 minutes of kube-apiserver's current time");
  if (errors.empty()) return {};
  return api::failure(api::invalid(req.kind.group, req.kind.kind, req.name, errors));
}

} // namespace

outcome check_certificates(const request& req) {
  if (req.resource == trust::bundles_type) return check_attestation(req);
  if (req.resource == trust::pod_requests_type) return check_pod_signing(req);
  if (req.resource.group != "certificates.k8s.io" || req.resource.resource != "certificatesigningrequests") return {};
  if (req.what == operation::create) return req.subresource.empty() ? check_subject(req) : outcome{};
  if (req.what != operation::update || !req.old) return {};
  auto signer = api::string_at(*req.old, {"spec", "signerName"});
  if (req.subresource == "approval" && !may_with_signer(req, "approve", signer))
    return refuse(req, fmt::format("user not permitted to approve requests with signerName \"{}\"", signer));
  const auto same = [&](std::string_view field) { return same_at(*req.object, *req.old, {"status", field}); };
  const bool signs = req.subresource == "status" && !(same("certificate") && same("conditions"));
  if (signs && !may_with_signer(req, "sign", signer))
    return refuse(req, fmt::format("user not permitted to sign requests with signerName \"{}\"", signer));
  return {};
}

} // namespace troupe::policies::admission
