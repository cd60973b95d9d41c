#include "actors/runtime/interface/living.hpp"
#include <gtest/gtest.h>

namespace troupe::actors::runtime {
namespace {

TEST(living_containers, a_process_is_known_by_its_control_group) {
  auto c = container_of("12:pids:/kubepods-a1/burstable/podu-1/c9\n11:cpu:/kubepods-a1/burstable/podu-1/c9\n0::/\n");
  ASSERT_TRUE(c);
  EXPECT_EQ(std::tuple(c->instance, c->pod_uid, c->id), std::tuple("a1", "u-1", "c9"));
  EXPECT_EQ(container_of("0::/kubepods-a1/podu-2/c8/inner\n")->id, "c8");
  for (auto other : {"", "0::/\n", "0::/user.slice\n", "0::/kubepods-a1\n", "0::/kubepods-a1/burstable\n",
                     "0::/kubepods-a1/podu-2/pause-c8\n",
                     "4:pids:/kubepods-a1/podu-2\n3:cpu:/x/podu-2/c8\n"})
    EXPECT_FALSE(container_of(other)) << other;
}

TEST(living_containers, a_process_is_known_by_its_systemd_scope) {
  const std::string pod = "0::/kubepods_a1.slice/kubepods_a1-burstable.slice/kubepods_a1-burstable-podu_1.slice";
  for (const auto* scope : {"/cri-containerd-c9.scope\n", "/crio-c9.scope/container\n"}) {
    const auto c = container_of(pod + scope);
    ASSERT_TRUE(c) << scope;
    EXPECT_EQ(std::tuple(c->instance, c->pod_uid, c->id), std::tuple("a1", "u-1", "c9"));
  }
  EXPECT_FALSE(container_of(pod + "\n"));
  EXPECT_FALSE(container_of("0::/kubepods_a1.slice\n"));
}

TEST(living_containers, live_as_long_as_the_first_process) {
  EXPECT_TRUE(is_first("Name:\thttpd\nNSpid:\t4711\t52\t1\nThreads:\t1\n"));
  EXPECT_FALSE(is_first("Name:\thttpd\nNSpid:\t4711\t52\t11\n"));
  EXPECT_FALSE(is_first("Name:\thttpd\nNSpid:\t4711\n"));
  EXPECT_FALSE(is_first(""));
}

} // namespace
} // namespace troupe::actors::runtime
