#include "tests/policies/api/sample_certificates.hpp"
#include "tests/policies/apiserver/validation/rule_table.hpp"

namespace troupe::policies::validation {
namespace {

std::string signed_bundle(const std::string& pem) {
  return json::serialize(json::object{{"metadata", json::object{{"name", "example.com:ca:roots"}}},
                                      {"spec", json::object{{"signerName", "example.com/ca"}, {"trustBundle", pem}}}});
}

TEST(cluster_trust_bundle, holds_distinct_ca_certificates) {
  const std::string invalid = "spec.trustBundle: Invalid value: \"<value omitted>\": ";
  const std::pair<std::string, std::vector<std::string>> cases[] = {
      {trust::first_ca + trust::second_ca, {}},
      {"text", {invalid + "at least one trust anchor must be provided"}},
      {trust::first_ca + trust::first_ca + trust::leaf_certificate, {invalid + "entry 2 does not have the CA bit set"}},
      {trust::first_ca + trust::second_ca + trust::first_ca, {invalid + "duplicate trust anchor (indices [0 2])"}},
      {trust::first_ca + std::string(1 << 20, ' '), {"spec.trustBundle: Too long..."}}};
  for (const auto& [pem, errors] : cases)
    run_rules("certificates.k8s.io/v1beta1", "ClusterTrustBundle", signed_bundle(pem), {{"content", {}, errors}});
}

TEST(cluster_trust_bundle, the_name_matches_a_valid_signer) {
  run_rules("certificates.k8s.io/v1beta1", "ClusterTrustBundle", signed_bundle(trust::first_ca),
            {{"no signer", {{"spec.signerName", "-"}, {"metadata.name", R"("roots")"}}, {}},
             {"no prefix", {{"metadata.name", R"("roots")"}}, {"metadata.name: Invalid value: \"roots\": Cluster..."}},
             {"no path",
              {{"spec.signerName", R"("example.com")"}, {"metadata.name", R"("example.com:roots")"}},
              {"spec.signerName: Invalid value: \"example.com\": must be a fully qualified domain..."}}});
}

TEST(cluster_trust_bundle, an_update_keeps_the_signer_and_validates_only_new_content) {
  run_update_rules("certificates.k8s.io/v1beta1", "ClusterTrustBundle", signed_bundle("no longer valid"),
                   {{"a label", {{"metadata.labels.a", R"("b")"}}, {}},
                    {"content", {{"spec.trustBundle", R"("x")"}}, {"spec.trustBundle: Invalid value..."}},
                    {"the signer",
                     {{"spec.signerName", "-"}},
                     {"metadata.name: Invalid value...", "spec.signerName: Invalid value: \"\": field is immutable"}}});
}

} // namespace
} // namespace troupe::policies::validation
