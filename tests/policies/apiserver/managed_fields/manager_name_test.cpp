#include "policies/apiserver/managed_fields/track.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::managed_fields {
namespace {

TEST(manager_name, is_the_program_of_the_sender) {
  EXPECT_EQ(manager_of_agent("kubectl/v1.36.0 (linux/amd64) kubernetes/1"), "kubectl");
  EXPECT_EQ(manager_of_agent("a\x01 b"), "a b");
  EXPECT_EQ(manager_of_agent("") + manager_of_agent("/x"), "unknownunknown");
  EXPECT_EQ(manager_of_agent(std::string(127, 'a') + "\u00e9").size(), 127u);
}

TEST(manager_name, is_the_component_that_acts) {
  EXPECT_EQ(manager_of_component("system:kube-scheduler"), "kube-scheduler");
  EXPECT_EQ(manager_of_component("system:node:n1"), "kubelet");
  EXPECT_EQ(manager_of_component("system:admin"), "kube-apiserver");
}

} // namespace
} // namespace troupe::policies::managed_fields
