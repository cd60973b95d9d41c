#include "policies/api/trust_anchors.hpp"
#include "tests/policies/api/sample_pod_certificates.hpp"
#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {
namespace {

constexpr auto request_version = "certificates.k8s.io/v1", request_kind = "PodCertificateRequest";

std::string pod_request(const std::string& status = "{}") {
  return R"({"metadata":{"name":"r","namespace":"n"},"spec":{"signerName":"a.io/ca","podName":"p","podUID":"1",
      "serviceAccountName":"s","serviceAccountUID":"2","nodeName":"m","nodeUID":"3","maxExpirationSeconds":90000,
      "stubPKCS10Request":")" +
         trust::ed25519_stub + R"("},"status":)" + status + "}";
}

std::string issued_status(const std::string& leaf, const std::string& rest = "") {
  return R"({"conditions":[{"type":"Issued","status":"True","reason":"Ok","lastTransitionTime":"2026-01-01T12:00:00Z"}],
      "notBefore":"2026-01-01T12:00:00Z","beginRefreshAt":"2026-01-01T12:10:00Z","notAfter":"2026-01-01T14:00:00Z",
      "certificateChain":)" +
         json::serialize(json::value(trust::certificate_pem(trust::sample_der(leaf)) + rest)) + "}";
}

TEST(pod_certificate_request, the_spec_is_complete_and_immutable) {
  run_rules(request_version, request_kind, pod_request(),
            {{"valid", {}, {}},
             {"uid", {{"spec.podUID", "-"}}, {"spec.podUID: Invalid value..."}},
             {"short", {{"spec.maxExpirationSeconds", "3599"}}, {"spec.maxExpirationSeconds..."}},
             {"long", {{"spec.signerName", R"("kubernetes.io/a")"}}, {"spec.maxExpirationSeconds..."}},
             {"key", {{"spec.unverifiedUserAnnotations.a", R"("b")"}}, {"spec.unverifiedUserAnnotations..."}},
             {"stub", {{"spec.stubPKCS10Request", R"("AAAA")"}}, {"spec.stubPKCS10Request: Invalid value..."}}});
  run_update_rules(
      request_version, request_kind, pod_request(),
      {{"same", {}, {}}, {"pod", {{"spec.podName", R"("q")"}}, {"spec: Invalid value: field is immutable"}}});
}

TEST(pod_certificate_request, the_status_matches_the_certificate_and_is_final) {
  const auto good = issued_status(trust::good_leaf), bad = issued_status(trust::bad_leaf);
  const auto broken = issued_status(trust::good_leaf, trust::certificate_pem("x"));
  const change issue{"status", good};
  const std::string chain = "status.certificateChain: Invalid value: ";
  run_update_rules(
      request_version, request_kind, pod_request(),
      {{"issued", {issue}, {}},
       {"leaf", {{"status", bad}}, {chain + "\"a..io\"...", chain + "3000...", "status.notAfter..."}},
       {"intermediate", {{"status", broken}}, {chain + "intermediate..."}},
       {"lifetime", {issue, {"spec.maxExpirationSeconds", "7199"}}, {chain + "7200..."}},
       {"start", {issue, {"status.notBefore", "-"}}, {"status.notBefore: Required..."}},
       {"refresh", {issue, {"status.beginRefreshAt", R"("2026-01-01T13:50:01Z")"}}, {"status.beginRefreshAt..."}},
       {"undecided", {issue, {"status.conditions", "-"}}, {"status: Invalid value: status is immutable unless..."}},
       {"type", {issue, {"status.conditions[0].type", R"("Pending")"}}, {"status.conditions[0].type..."}},
       {"denied", {issue, {"status.conditions[0].type", R"("Denied")"}}, {"status: Invalid value: non-condition..."}}},
      write::status);
  run_update_rules(request_version, request_kind, pod_request(good),
                   {{"same", {}, {}}, {"reset", {{"status", "{}"}}, {"status: Invalid value: immutable after..."}}},
                   write::status);
}

TEST(pod_certificate_request, a_volume_source_has_the_same_limits_and_distinct_paths) {
  const std::string at = "spec.volumes[0].projected.sources[0].podCertificate";
  const change volume{"spec.volumes", R"([{"name":"v","projected":{"sources":[{"podCertificate":
      {"signerName":"a.io/ca","keyType":"ED25519","keyPath":"k"}}]}}])"};
  run_rules("v1", "Pod", valid_pod,
            {{"valid", {volume}, {}},
             {"type", {volume, {at + ".keyType", R"("RSA2048")"}}, {at + ".keyType: Unsupported..."}},
             {"long", {volume, {at + ".maxExpirationSeconds", "7862401"}}, {at + ".maxExpirationSeconds..."}},
             {"no path", {volume, {at + ".keyPath", "-"}}, {at + ": Required..."}},
             {"outside", {volume, {at + ".keyPath", R"("../k")"}}, {at + ".keyPath: Invalid..."}},
             {"twice", {volume, {at + ".certificateChainPath", R"("k")"}}, {"spec.volumes[0].projected: Invalid..."}}});
}

} // namespace
} // namespace troupe::policies::validation
