#include "policies/kubelet/stats/volume_counts.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::metrics {
namespace {

TEST(volume_counts_test, counts_the_volumes_of_pods_that_have_not_finished) {
  volume_counts counts;
  for (const std::string status : {R"({"phase":"Pending"})", R"({"phase":"Succeeded"})",
                                   R"({"conditions":[{"type":"PodReadyToStartContainers","status":"True"}]})"})
    counts.add(*api::object::parse(R"({"spec":{"volumes":[{"emptyDir":{}},{"secret":{}}]},"status":)" + status + "}"));
  ASSERT_EQ(counts.by_plugin.size(), 2u);
  EXPECT_EQ(counts.by_plugin.at("kubernetes.io/empty-dir").desired, 2);
  EXPECT_EQ(counts.by_plugin.at("kubernetes.io/secret").mounted, 1);
}

} // namespace
} // namespace troupe::policies::metrics
