#include "policies/apiserver/interface/kubelet_request.hpp"
#include <gmock/gmock.h>

namespace troupe::policies::authorization {
namespace {

using testing::ElementsAre;

TEST(kubelet_request, needs_the_right_of_its_path) {
  EXPECT_THAT(kubelet_request_of("GET", "/stats/summary").subresources, ElementsAre("stats"));
  EXPECT_THAT(kubelet_request_of("GET", "/metrics").subresources, ElementsAre("metrics"));
  EXPECT_THAT(kubelet_request_of("GET", "/metrics/cadvisor").subresources, ElementsAre("metrics"));
  EXPECT_THAT(kubelet_request_of("GET", "/metricsfoo").subresources, ElementsAre("proxy"));
  EXPECT_THAT(kubelet_request_of("GET", "/pods").subresources, ElementsAre("pods", "proxy"));
  EXPECT_THAT(kubelet_request_of("GET", "/exec/d/p/c").subresources, ElementsAre("proxy"));
  EXPECT_EQ(kubelet_request_of("POST", "/run").verb, "create");
  EXPECT_EQ(kubelet_request_of("HEAD", "/pods").verb, "get");
}

TEST(kubelet_request, is_refused_in_the_words_of_a_kubelet) {
  EXPECT_EQ(kubelet_refusal("jane", kubelet_request_of("GET", "/configz")),
            "Forbidden (user=jane, verb=get, resource=nodes, subresource(s)=[configz proxy])");
}

} // namespace
} // namespace troupe::policies::authorization
