#include "policies/kubelet/offline/checkpoint.hpp"
#include "policies/kubelet/volumes/pod_certificate.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

TEST(pod_certificate, a_clock_that_is_ahead_does_not_cause_a_request_loop) {
  const api::time_point later(std::chrono::hours(9));
  const auto issued = api::object::parse(R"({"status":{"conditions":[{"type":"Issued"}],
      "beginRefreshAt":"1970-01-01T00:30:00Z","notAfter":"1970-01-01T01:00:00Z"}})");
  certificate_state state;
  EXPECT_TRUE(state.observe(*issued, later, 0));
  EXPECT_EQ(state.phase(later), "expired");
  EXPECT_FALSE(state.needs_request(later));
  EXPECT_TRUE(state.needs_request(later + std::chrono::minutes(1)));
}

TEST(pod_certificate, too_many_sources_fail_the_mount) {
  std::string sources = "{}";
  for (std::size_t i = 0; i <= pod_certificates_max; ++i)
    sources += R"(,{"podCertificate":{"keyPath":"k"}})";
  const auto pod = make_pod(R"({"volumes":[{"name":"v","projected":{"sources":[)" + sources + "]}}]}");
  auto states = certificates_needed(*pod);
  for (auto& state : states)
    state.credential = pod_credential();
  volume_files files;
  const auto filled = fill_pod_certificates(files, corev1::pod(*pod).spec().volumes()[0], states);
  ASSERT_FALSE(filled);
  EXPECT_EQ(filled.error().message(), "a pod can have at most 64 podCertificate sources");
}

TEST(pod_certificate, a_checkpoint_keeps_the_credential) {
  const auto pod = make_pod("{}");
  const api::time_point due(std::chrono::hours(1)), end(std::chrono::hours(2));
  offline::checkpoint saved;
  saved.certificates["v/0"] = {"key", "chain", due, end};
  api::object_table all;
  all.put(offline::to_object(pod->uid(), saved));
  const auto loaded = offline::checkpoint_of(*pod, all).certificates.at("v/0");
  EXPECT_TRUE(loaded.key == "key" && loaded.chain == "chain" && loaded.refresh_at == due && loaded.not_after == end);
}

} // namespace
} // namespace troupe::policies::node
