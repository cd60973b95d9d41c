#include "policies/api/pod_certificates.hpp"
#include "policies/api/schema/equality.hpp"
#include "policies/api/trust_anchors.hpp"
#include "policies/apiserver/fields/certificates_v1.hpp"
#include "policies/apiserver/registry/certificates/signer_names.hpp"
#include "policies/apiserver/registry/common/prelude.hpp"
#include "policies/apiserver/registry/common/subresource_metadata.hpp"
#include "policies/text/base64.hpp"
#include "policies/text/strings.hpp"
#include <fmt/format.h>
#include <set>

namespace troupe::policies::kinds {

namespace {

constexpr field_path issued_chain_at("status.certificateChain");

void default_pod_request(json::object& body) {
  if (auto* spec = need_object(body, "spec")) fill_absent(*spec, "maxExpirationSeconds", 86400);
}

std::string stub_request_of(const json::object& body) {
  return troupe::text::decode_base64(*certificatesv1::pod_certificate_request_field(body).spec().stub_pkcs10_request())
      .value_or("");
}

void check_new_pod_request(report& out, const json::object& body) {
  constexpr std::size_t uid_bytes_max = 128, stub_bytes_max = 10 << 10;
  const auto spec = certificatesv1::pod_certificate_request_field(body).spec();
  const auto signer = spec.signer_name();
  check_signer(out, signer, *signer);
  check_signer_annotations(out, spec.unverified_user_annotations(), spec.unverified_user_annotations().if_object());
  for (const auto& name : {spec.pod_name(), spec.service_account_name(), spec.node_name()})
    check_format(out, name, is_dns_subdomain);
  for (const auto& uid : {spec.pod_uid(), spec.service_account_uid(), spec.node_uid()}) {
    if (uid.empty()) out.invalid(uid, "must not be empty");
    if ((*uid).size() > uid_bytes_max) out.too_long(uid, uid_bytes_max);
  }
  const auto seconds = spec.max_expiration_seconds();
  const auto seconds_max = pod_certificate_seconds_max(*signer);
  if (*seconds < pod_certificate_seconds_min || *seconds > seconds_max)
    out.invalid(seconds, fmt::format("must be in the range [{}, {}]", pod_certificate_seconds_min, seconds_max));
  const auto stub = stub_request_of(body);
  const auto at = spec.stub_pkcs10_request();
  if (stub.empty()) return out.required(at);
  if (stub.size() > stub_bytes_max) return out.too_long(at, stub_bytes_max);
  if (const auto valid = trust::check_pkcs10_stub(stub); !valid) out.invalid_shown(at, "", valid.error().message());
}

void check_pod_request_update(report& out, const json::object& body, const json::object& old) {
  if (!schema::equal(schema::builtin_type("certificates.v1.PodCertificateRequestSpec"), spec_of(body), spec_of(old)))
    out.invalid_shown(spec_at, "", immutable);
}

void check_leaf_names(report& out, const trust::certificate_facts& leaf) {
  for (const std::string_view name : leaf.dns_names) {
    if (name.empty()) out.invalid(issued_chain_at, name, "leaf certificate should not contain empty DNSName");
    if (name.find("..") != name.npos)
      out.invalid(issued_chain_at, name, "leaf certificate's DNSName should not contain '..'");
    if (name.starts_with('.') || name.ends_with('.'))
      out.invalid(issued_chain_at, name, "leaf certificate's DNSName should not start or end with '.'");
  }
  for (const std::string_view address : leaf.email_addresses)
    if (const auto at = address.rfind('@'); at == address.npos || at == 0 || at + 1 == address.size())
      out.invalid(issued_chain_at, address, "leaf certificate should not contain invalid EmailAddress");
}

/// Admission compares `notBefore` with the current time.
void check_issued_times(report& out, const json::object& body, const trust::certificate_facts& leaf) {
  const auto request = certificatesv1::pod_certificate_request_field(body);
  const auto status = request.status();
  const auto require = [&](const string_field& field, api::time_point first, api::time_point last, const char* detail) {
    const auto parsed = api::parse_time(*field);
    if (!parsed) return out.required(field, detail);
    if (*parsed < first || *parsed > last) out.invalid(field, detail);
  };
  const auto from = leaf.not_before, until = leaf.not_after;
  const std::chrono::minutes margin(10);
  require(status.not_before(), from, from, "must be set to the NotBefore time encoded in the leaf certificate");
  require(status.not_after(), until, until, "must be set to the NotAfter time encoded in the leaf certificate");
  require(status.begin_refresh_at(), from + margin, until - margin,
          "must be at least 10 minutes after status.notBefore and at least 10 minutes before status.notAfter");
  const std::int64_t seconds = std::chrono::floor<std::chrono::seconds>(until - from).count();
  if (seconds < pod_certificate_seconds_min)
    out.invalid(issued_chain_at, seconds, "leaf certificate lifetime must be >= 1 hour");
  if (const auto seconds_max = *request.spec().max_expiration_seconds(); seconds > seconds_max)
    out.invalid(issued_chain_at, seconds,
                fmt::format("leaf certificate lifetime must be <= spec.maxExpirationSeconds ({})", seconds_max));
}

void check_issued_chain(report& out, const json::object& body) {
  constexpr std::size_t bytes_max = 100 << 10;
  const auto pem = *certificatesv1::pod_certificate_request_field(body).status().certificate_chain();
  if (pem.size() > bytes_max) return out.too_long(issued_chain_at, bytes_max);
  const auto reject = [&](std::string_view reason) { out.invalid_shown(issued_chain_at, "", reason); };
  const auto blocks = trust::parse_pem(pem);
  if (blocks.empty()) return reject("issued certificate chain must contain at least one certificate");
  for (const auto& block : blocks)
    if (block.type != "CERTIFICATE")
      return reject("issued certificate chain must consist entirely of CERTIFICATE PEM blocks");
  const auto leaf = trust::parse_certificate(blocks.front().der);
  if (!leaf) return reject("leaf certificate does not parse as valid X.509");
  if (!trust::has_requested_key(blocks.front().der, stub_request_of(body)))
    return reject("leaf certificate was not issued to the requested public key");
  check_leaf_names(out, *leaf);
  check_issued_times(out, body, *leaf);
  for (const auto& block : std::span(blocks).subspan(1))
    if (!trust::parse_certificate(block.der)) return reject("intermediate certificate does not parse as valid X.509");
}

void check_pod_request_status(report& out, const json::object& body, const json::object& old) {
  if (same_at(body, old, {"status"})) return;
  const auto reject = [&](std::string_view reason) { out.invalid_shown(status_at, "", reason); };
  if (trust::request_state(old) != "Pending")
    return reject("immutable after PodCertificateRequest is issued, denied, or failed");
  const auto status = certificatesv1::pod_certificate_request_field(body).status();
  const auto list = status.conditions();
  if (list.empty()) return reject(R"(status is immutable unless transitioning to "Issued", "Denied", or "Failed")");
  if (list.size() > 1)
    return out.invalid_shown(list, "",
                             R"(There may be at most one condition with type "Issued", "Denied", or "Failed")");
  const auto state = trust::request_state(body);
  check_supported(out, list[0].type(), state, {"Issued", "Denied", "Failed"});
  check_supported(out, list[0].status(), {"True"});
  check_conditions(out, list, list.if_array());
  if (!out.empty()) return;
  if (state == "Issued") return check_issued_chain(out, body);
  for (const auto& field :
       {status.certificate_chain(), status.not_before(), status.begin_refresh_at(), status.not_after()})
    if (!field.empty())
      return reject("non-condition status fields must be empty when denying or failing the PodCertificateRequest");
}

json::value signer_annotations_cell(const row& r) {
  std::set<std::string> pairs;
  for (const auto& each : object_or_empty(r.body, {"spec", "unverifiedUserAnnotations"}))
    pairs.insert(fmt::format("{}={}", std::string_view(each.key()), string_at(each.value(), {})));
  return json::value(pairs.empty() ? "<none>" : troupe::text::join(pairs, ","));
}

constexpr column pod_request_columns[] = {
    name_column,
    {"PodName", "string", "", 0, "Pod that mounts the certificate.",
     [](const row& r) { return text_or(r.body, {"spec", "podName"}, ""); }},
    {"ServiceAccountName", "string", "", 0, "ServiceAccount of the pod.",
     [](const row& r) { return text_or(r.body, {"spec", "serviceAccountName"}, ""); }},
    {"NodeName", "string", "", 0, "Node of the pod.",
     [](const row& r) { return text_or(r.body, {"spec", "nodeName"}, ""); }},
    {"SignerName", "string", "", 0, "Name of the requested signer.",
     [](const row& r) { return text_or(r.body, {"spec", "signerName"}, ""); }},
    {"State", "string", "", 0, "Pending, Issued, Denied or Failed.",
     [](const row& r) { return json::value(trust::request_state(r.body)); }},
    {"UnverifiedUserAnnotations", "string", "", 1, "Data that the pod passes to the signer.", signer_annotations_cell},
};

} // namespace

kind pod_certificate_request_kind() {
  return {.defaults = default_pod_request,
          .valid = {.update = check_pod_request_update,
                    .status = check_pod_request_status,
                    .create = check_new_pod_request},
          .prepare = {.update = keep_metadata_in_subresource},
          .columns = table_columns<pod_request_columns>};
}

} // namespace troupe::policies::kinds
