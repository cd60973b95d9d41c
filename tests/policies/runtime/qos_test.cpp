#include "policies/runtime/qos.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

TEST(qos_limits, each_class_gets_the_requests_of_its_pods) {
  limits_by_cgroup pods;
  for (const auto& [path, shares] : {std::pair{"/k/pod1", 1024},
                                     {"/k/burstable/pod2", 2},
                                     {"/k/burstable/pod3", 512},
                                     {"/k/burstable/pod4", 102},
                                     {"/k/besteffort/pod5", 2},
                                     {"/k/besteffort/pod6", 2}})
    pods[path].cpu_shares = shares;
  resources all_pods;
  all_pods.memory_limit_bytes = 4096;
  const auto limits = qos_limits(pods, all_pods);
  EXPECT_EQ(limits.size(), 3U);
  EXPECT_EQ(limits.at("/k").memory_limit_bytes, 4096);
  EXPECT_EQ(limits.at("/k/burstable").cpu_shares, 614);
  EXPECT_EQ(limits.at("/k/besteffort").cpu_shares, 2);
}

} // namespace
} // namespace troupe::policies::oci
