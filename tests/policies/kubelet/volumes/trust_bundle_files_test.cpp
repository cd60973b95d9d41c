#include "policies/kubelet/volumes/trust_bundle_files.hpp"
#include "tests/policies/api/sample_certificates.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

api::object_table sample_bundles() {
  api::object_table out;
  const auto add = [&](const char* name, const char* signer, const char* state, const std::string& pem) {
    using api::json::object;
    out.put(api::object::make(object{{"metadata", object{{"name", name}, {"labels", object{{"state", state}}}}},
                                     {"spec", object{{"signerName", signer}, {"trustBundle", pem}}}}));
  };
  add("plain", "", "live", "# A comment.\n" + trust::second_ca);
  add("a.io:ca:live", "a.io/ca", "live", trust::first_ca);
  add("a.io:ca:old", "a.io/ca", "old", trust::second_ca + trust::first_ca);
  return out;
}

/// Returns the file of one source with these fields, or the error as its content.
volume_file bundle_file(const std::string& fields, const std::string& security = "{}", std::size_t bytes_max = 4096) {
  const auto pod =
      make_pod(R"({"containers":[{"name":"c"}],"securityContext":)" + security +
               R"(,"volumes":[{"projected":{"sources":[{"clusterTrustBundle":{"path":"p",)" + fields + "}}]}}]}");
  EXPECT_TRUE(uses_trust_bundles(*pod));
  const auto volume = *corev1::pod(*pod).spec().volumes().begin();
  auto files = volume_content(*pod, volume, {}, {}, {}).value();
  const auto filled = fill_trust_bundles(files, volume, sample_bundles(), bytes_max);
  return filled ? files.at("p") : volume_file{filled.error().message()};
}

TEST(trust_bundle_files, a_name_selects_one_bundle) {
  EXPECT_EQ(bundle_file(R"("name":"plain")"), volume_file{trust::second_ca});
  EXPECT_EQ(bundle_file(R"("name":"none")").bytes, R"(clustertrustbundle "none" not found)");
  EXPECT_EQ(bundle_file(R"("name":"none","optional":true)"), volume_file{});
}

TEST(trust_bundle_files, a_signer_and_labels_select_each_certificate_once) {
  const std::string signer = R"("signerName":"a.io/ca")";
  EXPECT_EQ(bundle_file(signer + R"(,"labelSelector":{"matchLabels":{"state":"live"}})").bytes, trust::first_ca);
  const auto all = bundle_file(signer + R"(,"labelSelector":{})").bytes;
  EXPECT_TRUE(all == trust::first_ca + trust::second_ca || all == trust::second_ca + trust::first_ca) << all;
  EXPECT_EQ(bundle_file(signer).bytes, "combination of signerName and labelSelector matched zero ClusterTrustBundles");
  EXPECT_EQ(bundle_file(signer + R"(,"optional":true)").bytes, "");
}

TEST(trust_bundle_files, have_the_owner_of_tokens_and_count_toward_the_size_limit) {
  EXPECT_EQ(bundle_file(R"("name":"plain")", R"({"runAsUser":7})"), (volume_file{trust::second_ca, 0600, 7}));
  EXPECT_TRUE(bundle_file(R"("name":"plain")", "{}", 300).bytes.starts_with("the files in the volumes of the pod"));
}

TEST(trust_bundle_files, a_path_with_a_dot_yields_one_file) {
  const auto pod =
      make_pod(R"({"volumes":[{"projected":{"sources":[{"clusterTrustBundle":{"path":"./p","name":"plain"}}]}}]})");
  const auto volume = *corev1::pod(*pod).spec().volumes().begin();
  auto files = volume_content(*pod, volume, {}, {}, {}).value();
  ASSERT_TRUE(fill_trust_bundles(files, volume, sample_bundles(), 4096));
  EXPECT_EQ(files.size(), 1U);
  EXPECT_EQ(files.at("p").bytes, trust::second_ca);
}

TEST(trust_bundle_files, saved_bundles_give_the_same_file_in_an_order_that_depends_on_the_pod) {
  const auto pod = make_pod(R"({"volumes":[{"projected":{"sources":[{"clusterTrustBundle":
      {"path":"p","signerName":"a.io/ca","labelSelector":{"matchLabels":{"state":"old"}}}}]}}]})");
  const auto volume = *corev1::pod(*pod).spec().volumes().begin();
  const auto saved = saved_bundles(bundles_to_save(*pod, sample_bundles())).value();
  EXPECT_EQ(saved.size(), 1U);
  std::map<std::string, int> orders;
  for (int uid = 0; uid < 20; ++uid) {
    volume_files live, restored;
    ASSERT_TRUE(fill_trust_bundles(live, volume, sample_bundles(), 4096, std::to_string(uid)));
    ASSERT_TRUE(fill_trust_bundles(restored, volume, saved, 4096, std::to_string(uid)));
    EXPECT_EQ(live, restored);
    ++orders[live.at("p").bytes];
  }
  EXPECT_EQ(orders.size(), 2U);
}

TEST(trust_bundle_files, other_projections_need_no_bundles) {
  EXPECT_FALSE(uses_trust_bundles(*make_pod(R"({"volumes":[{"projected":{"sources":[{"secret":{}}]}}]})")));
}

} // namespace
} // namespace troupe::policies::node
