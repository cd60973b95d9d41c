#include "policies/runtime/slice.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::oci {
namespace {

using unit_properties = std::map<std::string, std::uint64_t>;

TEST(slice, each_name_repeats_those_of_its_ancestors) {
  EXPECT_EQ(slice_path("a1", "pod1-2"), "/kubepods_a1.slice/kubepods_a1-pod1_2.slice");
  EXPECT_EQ(slice_path("a-1", "burstable/pod1"),
            "/kubepods_a_1.slice/kubepods_a_1-burstable.slice/kubepods_a_1-burstable-pod1.slice");
}

TEST(slice, limits_become_the_properties_of_the_cgroup_version) {
  resources limits;
  EXPECT_EQ(slice_properties(cgroup_version::v2, limits), unit_properties());
  limits.cpu_shares = 1024;
  limits.memory_limit_bytes = 4096;
  limits.swap_limit_bytes = 0;
  limits.pids_limit = 7;
  EXPECT_EQ(slice_properties(cgroup_version::v1, limits),
            (unit_properties{{"CPUShares", 1024}, {"MemoryLimit", 4096}, {"TasksMax", 7}}));
  EXPECT_EQ(slice_properties(cgroup_version::v2, limits),
            (unit_properties{{"CPUWeight", 39}, {"MemoryMax", 4096}, {"MemorySwapMax", 0}, {"TasksMax", 7}}));
}

TEST(slice, the_cpu_quota_is_rounded_up_to_a_percent) {
  resources limits;
  limits.cpu_quota_us = 10'100;
  EXPECT_EQ(slice_properties(cgroup_version::v2, limits), (unit_properties{{"CPUQuotaPerSecUSec", 110'000}}));
}

TEST(slice, a_container_is_a_scope_in_the_slice_of_its_pod) {
  EXPECT_EQ(container_cgroup("/k.slice/k-p.slice", "k-p.slice:crio:c1"), "/k.slice/k-p.slice/crio-c1.scope");
  EXPECT_EQ(container_cgroup("/k.slice/k-p.slice", "p.slice:crio:c1"), "");
  EXPECT_EQ(container_cgroup("/k.slice/k-p.slice", ""), "");
  EXPECT_EQ(container_cgroup("/k/p", "/k/p/crio-c1"), "/k/p/crio-c1");
  EXPECT_EQ(container_cgroup("/k/p", "/k/other/c1"), "");
}

} // namespace
} // namespace troupe::policies::oci
