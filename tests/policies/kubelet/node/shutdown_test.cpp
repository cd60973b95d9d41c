#include "policies/kubelet/node/shutdown.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::node {
namespace {

api::object_ptr pod_of(const std::string& name, std::int64_t priority) {
  return api::object::make({{"apiVersion", "v1"},
                            {"kind", "Pod"},
                            {"metadata", {{"name", name}, {"namespace", "default"}}},
                            {"spec", {{"priority", priority}}}});
}

std::string text_of(const std::vector<shutdown_group>& groups) {
  std::string out;
  for (auto& group : groups) {
    out += std::to_string(group.seconds) + " s:";
    for (auto& pod : group.pods)
      out += " " + std::string(pod->name());
    out += "\n";
  }
  return out;
}

TEST(shutdown_test, ordinary_pods_end_before_those_that_they_need) {
  auto pods = {pod_of("dns", 2'000'001'000), pod_of("web", 0), pod_of("batch", -5), pod_of("shop", 1000)};
  EXPECT_EQ(text_of(shutdown_groups(shutdown_graces(30, 10), pods)), "20 s: web batch shop\n10 s: dns\n");
  EXPECT_EQ(text_of(shutdown_groups(shutdown_graces(30, 0), pods)), "30 s: dns web batch shop\n");
  EXPECT_EQ(text_of(shutdown_groups(shutdown_graces(30, 30), pods)), "30 s: dns web batch shop\n");
  EXPECT_EQ(text_of(shutdown_groups(shutdown_graces(0, 0), pods)), "");
}

TEST(shutdown_test, nobody_waits_for_a_group_without_pods) {
  EXPECT_EQ(text_of(shutdown_groups(shutdown_graces(30, 10), {pod_of("dns", 2'000'001'000)})), "10 s: dns\n");
  EXPECT_EQ(text_of(shutdown_groups(shutdown_graces(30, 10), {})), "");
}

} // namespace
} // namespace troupe::policies::node
