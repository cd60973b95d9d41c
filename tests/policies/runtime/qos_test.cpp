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

TEST(qos, pods_leave_process_ids_for_the_host_and_for_each_other) {
  EXPECT_EQ(all_pods_pids_limit(4'194'304, 30'000), 27'000);
  EXPECT_EQ(all_pods_pids_limit(4'000, 30'000), 3'000);
  EXPECT_EQ(all_pods_pids_limit(0, 0), 0);
  resources all_pods;
  EXPECT_EQ(with_pids_limit({}, all_pods).pids_limit, 0);
  all_pods.pids_limit = 3'000;
  EXPECT_EQ(with_pids_limit({}, all_pods).pids_limit, 1'500);
}

} // namespace
} // namespace troupe::policies::oci
