#include "policies/kubelet/pod/resize.hpp"
#include "tests/policies/kubelet/builders.hpp"

namespace troupe::policies::node {
namespace {

pod_record running_with(std::string_view resources) {
  auto record = sandboxed();
  record.containers["app"].current = runs();
  record.containers["app"].resources = parse_object(resources);
  return record;
}

/// "adapt", "restart" or nothing.
std::string what(std::string_view spec, std::string_view given) {
  auto plan =
      plan_resize(*make_pod(fmt::format(R"({{"containers":[{{"name":"app",{}}}]}})", spec)), running_with(given));
  return plan.empty() ? "" : plan.restart.empty() ? "adapt" : "restart";
}

TEST(resize, containers_get_what_their_pod_asks_for) {
  constexpr std::string_view one_core = R"({"requests":{"cpu":"1"}})";
  EXPECT_EQ(what(R"("resources":{"requests":{"cpu":"1"}})", one_core), "");
  EXPECT_EQ(what(R"("resources":{"requests":{"cpu":"1000m"}})", one_core), "") << "the same amount";
  EXPECT_EQ(what(R"("resources":{"requests":{"cpu":"2"}})", one_core), "adapt");
  EXPECT_EQ(what(R"("resources":{"requests":{"cpu":"1"},"limits":{"memory":"1Gi"}})", one_core), "adapt");
  constexpr std::string_view policy = R"(,"resizePolicy":[{"resourceName":"cpu","restartPolicy":"NotRequired"},
    {"resourceName":"memory","restartPolicy":"RestartContainer"}])";
  EXPECT_EQ(what(R"("resources":{"requests":{"cpu":"2"}})" + std::string(policy), one_core), "adapt");
  EXPECT_EQ(what(R"("resources":{"requests":{"cpu":"1","memory":"1Gi"}})" + std::string(policy), one_core), "restart");
}

TEST(resize, leaves_alone_what_does_not_run) {
  auto pod = make_pod(R"({"containers":[{"name":"app","resources":{"requests":{"cpu":"2"}}}]})");
  auto record = running_with("{}");
  EXPECT_FALSE(plan_resize(*pod, record).empty());
  record.containers["app"].current = ran(0, 1);
  EXPECT_TRUE(plan_resize(*pod, record).empty());
}

TEST(resize, a_pod_level_limit_changes_the_containers_that_inherit_it) {
  const auto pod = make_pod(R"({"resources":{"limits":{"cpu":"2"}},
    "containers":[{"name":"app"},{"name":"own","resources":{"limits":{"cpu":"1"}}}]})");
  auto record = running_with("{}");
  record.resources = record.containers["app"].pod_resources = parse_object(R"({"limits":{"cpu":"1"}})");
  record.containers["own"] = record.containers["app"];
  record.containers["own"].resources = record.resources;
  const auto plan = plan_resize(*pod, record);
  EXPECT_TRUE(plan.pod);
  EXPECT_EQ(plan.adapt, std::vector<std::string>{"app"});
}

TEST(resize, the_cgroup_of_the_pod_changes_even_if_no_container_runs) {
  const auto pod = make_pod(R"({"containers":[{"name":"app","resources":{"limits":{"memory":"2Ki"}}}]})");
  auto record = sandboxed();
  auto& limits = record.limits.emplace(oci::resources{.cpu_shares = 2, .memory_limit_bytes = 1024});
  EXPECT_TRUE(plan_resize(*pod, record).pod);
  limits.memory_limit_bytes = 2048;
  EXPECT_TRUE(plan_resize(*pod, record).empty());
}

} // namespace
} // namespace troupe::policies::node
