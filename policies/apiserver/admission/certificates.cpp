#include "policies/api/pod_certificates.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/apiserver/admission/plugins.hpp"
#include "policies/apiserver/authorization/escalation.hpp"
#include "policies/apiserver/validation/report.hpp"
#include "policies/text/base64.hpp"
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <openssl/err.h>
#include <openssl/x509.h>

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

struct request_subject {
  std::vector<std::string> common_names, organizations;
};

std::vector<std::string> subject_values(const X509_NAME* name, int kind) {
  std::vector<std::string> out;
  for (int at = -1; (at = X509_NAME_get_index_by_NID(name, kind, at)) >= 0;) {
    unsigned char* value = nullptr;
    const int size = ASN1_STRING_to_UTF8(&value, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
    if (size >= 0) out.emplace_back(value, value + size);
    OPENSSL_free(value);
  }
  return out;
}

/// ASN.1 has many encodings of one name, so this must use the parser that the signer and the TLS server use.
std::optional<request_subject> subject_of(const json::object& object) {
  const auto pem = troupe::text::decode_base64(api::string_at(object, {"spec", "request"}));
  const auto blocks = trust::parse_pem(pem.value_or(""));
  if (blocks.empty() || blocks[0].type != "CERTIFICATE REQUEST") return {};
  const auto* der = reinterpret_cast<const unsigned char*>(blocks[0].der.data());
  const std::unique_ptr<X509_REQ, decltype(&X509_REQ_free)> parsed(
      d2i_X509_REQ(nullptr, &der, std::ssize(blocks[0].der)), X509_REQ_free);
  std::optional<request_subject> out;
  if (const auto* name = parsed ? X509_REQ_get_subject_name(parsed.get()) : nullptr)
    out = {subject_values(name, NID_commonName), subject_values(name, NID_organizationName)};
  ERR_clear_error(); // An error that stays in the thread's queue would fail a later TLS call.
  return out;
}

/// Nobody becomes an administrator of the cluster by a certificate that somebody approves in passing.
outcome check_subject(const request& req) {
  if (api::string_at(*req.object, {"spec", "signerName"}) != client_signer) return {};
  const auto subject = subject_of(*req.object);
  if (!subject) return refuse(req, "failed to parse CSR: PEM block type must be CERTIFICATE REQUEST");
  if (std::ranges::count(subject->organizations, "system:masters") == 0) return {};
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

outcome check_node_signing_request(const request& req, std::string_view node) {
  if (req.what != operation::create || !req.object) return {};
  const auto signer = api::string_at(*req.object, {"spec", "signerName"});
  if (signer != "kubernetes.io/kubelet-serving" && signer != "kubernetes.io/kube-apiserver-client-kubelet") return {};
  const auto subject = subject_of(*req.object);
  if (!subject) return refuse(req, "unable to parse csr: PEM block type must be CERTIFICATE REQUEST");
  const auto own_name = fmt::format("system:node:{}", node);
  if (subject->common_names == std::vector{own_name}) return {};
  return refuse(req, "can only create a node CSR with CN=" + own_name);
}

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
