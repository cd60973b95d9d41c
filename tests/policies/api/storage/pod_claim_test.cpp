#include "policies/api/storage/pod_claim.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::volumes {
namespace {

TEST(pod_claim, finds_named_and_ephemeral_claims_in_the_namespace_of_the_pod) {
  const auto body = api::json::parse(R"({"metadata":{"namespace":"n","name":"p"},"spec":{"volumes":[{"name":"a"},
    {"name":"b","persistentVolumeClaim":{"claimName":"data"}},{"name":"c","ephemeral":{}}]}})");
  const corev1::pod pod(body.as_object());
  EXPECT_EQ(volume_for_claim(pod, "n", "data").name(), "b");
  EXPECT_EQ(volume_for_claim(pod, "n", "p-c").name(), "c");
  EXPECT_FALSE(volume_for_claim(pod, "other", "data"));
  EXPECT_FALSE(volume_for_claim(pod, "n", ""));
}

} // namespace
} // namespace troupe::policies::volumes
