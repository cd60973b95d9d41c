#include "tests/actors/kubelet/world.hpp"
#include "tests/policies/api/sample_certificates.hpp"

namespace troupe::actors::kubelet::testing {
namespace {

using namespace std::chrono_literals;

struct pod_certificates_test : world {
  pod_certificates_test() {
    cluster.put("serviceaccounts", {{"metadata", {{"name", "default"}, {"namespace", "default"}, {"uid", "account"}}}});
    start();
    create_pod_with_mounts(R"({"volumes":[{"name":"tls","projected":{"sources":[{"podCertificate":
        {"signerName":"a.io/ca","keyType":"ED25519","credentialBundlePath":"all","keyPath":"key"}}]}}]})");
  }
  [[nodiscard]] int requests() const { return cluster.count(apiserver::verb::create, "podcertificaterequests"); }
  [[nodiscard]] api::object_ptr pending() const {
    for (const auto& [path, object] : cluster.objects)
      if (path.starts_with("podcertificaterequests/") && object->status().empty()) return object;
    throw std::runtime_error("no request is pending");
  }
  void decide(const char* type) {
    auto body = pending()->body();
    api::json::array conditions;
    conditions.push_back(api::json::object{{"type", type}, {"reason", "Policy"}});
    body["status"] = api::json::object{{"conditions", conditions},
                                       {"certificateChain", "A comment\n" + policies::trust::first_ca},
                                       {"beginRefreshAt", api::format_time(env->now() + 10min)},
                                       {"notAfter", api::format_time(env->now() + 40min)}};
    cluster.put("podcertificaterequests", std::move(body));
    advance(11s);
  }
  std::string file(const char* path) { return volumes.at("tls").back().at(path).bytes; }
  [[nodiscard]] bool reported(std::string_view part) const {
    return std::ranges::any_of(events(), [&](const std::string& each) { return each.find(part) != each.npos; });
  }
};

TEST_F(pod_certificates_test, a_prompt_signer_causes_no_warning) {
  EXPECT_EQ(api::string_at(pending()->spec(), {"serviceAccountUID"}), "account");
  decide("Issued");
  EXPECT_EQ(phase(), "Running");
  EXPECT_EQ(file("all"), "ED25519-1\n" + policies::trust::first_ca);
  EXPECT_FALSE(reported("FailedMount"));
}

TEST_F(pod_certificates_test, the_pod_waits_through_errors_and_a_deleted_request) {
  advance(30s);
  EXPECT_TRUE(reported("is waiting for the signer a.io/ca"));
  EXPECT_TRUE(rt.sandboxes.empty());
  cluster.remove("podcertificaterequests", pending()->key());
  cluster.fail_next = 5;
  advance(2min);
  decide("Issued");
  EXPECT_EQ(phase(), "Running");
}

TEST_F(pod_certificates_test, a_denial_is_final_and_the_pod_can_be_deleted) {
  decide("Denied");
  advance(2min);
  EXPECT_TRUE(reported(R"(was denied, reason="Policy")"));
  EXPECT_EQ(requests(), 1);
  EXPECT_TRUE(rt.sandboxes.empty());
  delete_pod("web");
  advance(5s);
  EXPECT_FALSE(pod());
}

TEST_F(pod_certificates_test, a_late_refresh_keeps_the_files_and_is_reported) {
  decide("Issued");
  advance(9min);
  EXPECT_EQ(requests(), 1);
  advance(17min);
  EXPECT_EQ(requests(), 2);
  EXPECT_TRUE(reported("CertificateOverdueForRefresh"));
  EXPECT_FALSE(reported("CertificateExpired"));
  advance(15min);
  EXPECT_TRUE(reported("CertificateExpired"));
  EXPECT_TRUE(problem_reasons().contains("PodCertificateNotRefreshed"));
  EXPECT_EQ(file("key"), "ED25519-1\n");
  decide("Issued");
  EXPECT_EQ(file("key"), "ED25519-2\n");
  EXPECT_TRUE(reported("CertificateRefreshed"));
  EXPECT_FALSE(problem_reasons().contains("PodCertificateNotRefreshed"));
}

TEST_F(pod_certificates_test, a_restarted_kubelet_keeps_the_files_even_if_its_request_fails) {
  decide("Issued");
  kill_agent();
  start();
  advance(30s);
  decide("Failed");
  EXPECT_EQ(file("key"), "ED25519-1\n");
  EXPECT_EQ(phase(), "Running");
  EXPECT_TRUE(problem_reasons().contains("PodCertificateNotRefreshed"));
}

} // namespace
} // namespace troupe::actors::kubelet::testing
