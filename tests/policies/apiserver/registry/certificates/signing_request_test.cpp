#include "tests/policies/apiserver/strategy/documents.hpp"
#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {

/// The text of a PEM block without content, in base64.
constexpr std::string_view request = R"({"metadata":{"name":"r:1"},"spec":{"signerName":"acme.io/x",
"usages":["client auth"],"request":
"LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KLS0tLS1FTkQgQ0VSVElGSUNBVEUgUkVRVUVTVC0tLS0tCg=="}})";

TEST(signing_request, what_is_asked_for) {
  run_rules(
      "certificates.k8s.io/v1", "CertificateSigningRequest", request,
      {{"a good one", {}, {}},
       {"no request",
        {{"spec.request", R"("AQ==")"}},
        {"spec.request: Invalid value: \"AQ==\": PEM block type must be CERTIFICATE REQUEST"}},
       {"no usages", {{"spec.usages", "-"}}, {"spec.usages: Required value"}},
       {"usages",
        {{"spec.usages", R"(["x","any","any"])"}},
        {"spec.usages[0]: Unsupported value: \"x\": supported values: \"any\", ...",
         "spec.usages[2]: Duplicate value: \"any\""}},
       {"no signer", {{"spec.signerName", "-"}}, {"spec.signerName: Required value"}},
       {"a signer without a path",
        {{"spec.signerName", R"("x")"}},
        {"spec.signerName: Invalid value: \"x\": must be a fully qualified domain and path of the form "
         "'example.com/signer-name'"}},
       {"a signer without a domain",
        {{"spec.signerName", R"("a/b")"}},
        {"spec.signerName: Invalid value: \"a\": should be a domain with at least two segments separated by dots"}},
       {"a short time",
        {{"spec.expirationSeconds", "8"}},
        {"spec.expirationSeconds: Invalid value: 8: may not specify a duration less than 600 seconds (10 minutes)"}}});
}

TEST(signing_request, what_is_said_of_it) {
  constexpr std::string_view approved = R"([{"type":"Approved","status":"True"}])";
  run_update_rules(
      "certificates.k8s.io/v1", "CertificateSigningRequest", request,
      {{"an approval", {{"status.conditions", approved}}, {}},
       {"no status",
        {{"status.conditions", R"([{"type":"Approved"}])"}},
        {"status.conditions[0].status: Required value"}},
       {"half an approval",
        {{"status.conditions", R"([{"type":"Approved","status":"False"}])"}},
        {"status.conditions[0].status: Unsupported value: \"False\": supported values: \"True\""}},
       {"a certificate that is none",
        {{"status.certificate", R"("eA==")"}},
        {"status.certificate: Invalid value: \"<certificate data>\": must contain at least one CERTIFICATE PEM block"}},
       {"both",
        {{"status.conditions", R"([{"type":"Approved","status":"True"},{"type":"Denied","status":"True"}])"}},
        {"status.conditions: Invalid value: \"Denied\": Approved and Denied conditions are mutually exclusive"}}});
}

TEST(signing_request, decisions_and_certificates_are_final) {
  constexpr std::string_view version = "certificates.k8s.io/v1", kind = "CertificateSigningRequest";
  const change approve{"status.conditions", R"([{"type":"Approved","status":"True"}])"};
  run_update_rules(version, kind, request,
                   {{"approved by a signer", {approve}, {"status.conditions: Forbidden: updates may not add..."}}},
                   write::status);
  auto stored = api::parse_or_empty(request);
  apply_change(stored, {"status", R"({"certificate":"eA==","conditions":[{"type":"Denied","status":"True"}]})"});
  run_update_rules(version, kind, api::json::serialize(stored),
                   {{"a reversed denial", {approve}, {"status.conditions: Forbidden: updates may not remove..."}}});
  run_update_rules(version, kind, api::json::serialize(stored),
                   {{"unchanged", {}, {}},
                    {"no certificate", {{"status.certificate", "-"}}, {"status.certificate: Forbidden: ..."}}},
                   write::status);
}

TEST(signing_request, approvers_and_signers_write_only_their_own_fields) {
  strategy::fixture f;
  const api::group_version_kind type{"certificates.k8s.io", "v1", "CertificateSigningRequest"};
  const auto pending = api::parse_or_empty(request);
  auto approved = pending;
  apply_change(approved, {"status", R"({"certificate":"eA==","conditions":[{"type":"Approved","status":"True"}]})"});
  strategy::prepare_for_update(type, "approval", approved, pending, f.ctx);
  EXPECT_EQ(strategy::at(approved, {"status"}),
            R"({"conditions":[{"type":"Approved","status":"True","lastUpdateTime":"2026-01-01T12:00:00Z",)"
            R"("lastTransitionTime":"2026-01-01T12:00:00Z"}]})");
  auto edited = approved;
  apply_change(edited, {"status.conditions[0].reason", R"("Other")"});
  strategy::prepare_for_update(type, "status", edited, approved, f.ctx);
  EXPECT_EQ(strategy::at(edited, {"status"}), strategy::at(approved, {"status"}));
}

} // namespace troupe::policies::validation
