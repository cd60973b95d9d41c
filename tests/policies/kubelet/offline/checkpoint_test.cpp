#include "policies/kubelet/offline/checkpoint.hpp"
#include "tests/policies/kubelet/offline/objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::offline {
namespace {

api::json::object parsed(std::string_view json) { return api::json::parse(json).as_object(); }

bool starts_with_tolerations(const std::string& list) {
  return may_start_offline(*object("a", "web", R"({"spec":{"tolerations":[)" + list + "]}}"), false);
}

TEST(offline_checkpoint, only_pods_that_are_never_evicted_start_by_default) {
  const std::string unreachable = R"({"key":"node.kubernetes.io/unreachable","operator":"Exists")";
  EXPECT_TRUE(starts_with_tolerations(unreachable + R"(,"effect":"NoExecute"})"));
  EXPECT_TRUE(starts_with_tolerations(R"({"operator":"Exists"})"));
  EXPECT_FALSE(starts_with_tolerations(""));
  EXPECT_FALSE(starts_with_tolerations(unreachable + R"(,"effect":"NoExecute","tolerationSeconds":0})"));
  EXPECT_FALSE(starts_with_tolerations(unreachable + R"(,"tolerationSeconds":300},{"operator":"Exists"})"));
  EXPECT_FALSE(starts_with_tolerations(unreachable + R"(,"effect":"NoSchedule"})"));
  EXPECT_FALSE(starts_with_tolerations(R"({"key":"node.kubernetes.io/not-ready","operator":"Exists"})"));
}

TEST(offline_checkpoint, autonomy_starts_all_pods_that_have_not_ended) {
  EXPECT_TRUE(may_start_offline(*object("a", "web"), true));
  for (const auto* json : {R"({"metadata":{"deletionTimestamp":"2026-01-01T00:00:00Z"}})",
                           R"({"status":{"phase":"Succeeded"}})", R"({"status":{"phase":"Failed"}})"})
    EXPECT_FALSE(may_start_offline(*object("a", "web", json), true)) << json;
}

TEST(offline_checkpoint, is_found_by_its_pod_and_by_the_mirror_of_that_pod) {
  const checkpoint saved{{{{"vault", 600}, "t1"}, {{"", 3607}, "t2"}}, "runsc", parsed(R"({"phase":"Running"})")};
  const auto all = table({to_object("u-web", saved)});
  const auto mirror = object("a", "m", R"({"metadata":{"annotations":{"kubernetes.io/config.mirror":"u-web"}}})");
  for (const auto& pod : {object("a", "web"), mirror}) {
    const auto found = checkpoint_of(*pod, all);
    EXPECT_EQ(found.tokens, saved.tokens);
    EXPECT_EQ(found.runtime_handler, "runsc");
    EXPECT_EQ(found.status, saved.status);
  }
  EXPECT_TRUE(checkpoint_of(*object("a", "other"), all).tokens.empty());
}

TEST(offline_checkpoint, a_pod_without_a_sandbox_has_no_address) {
  const auto status = parsed(R"({"podIP":"10.0.0.5","conditions":[{"type":"Initialized","status":"True"},
      {"type":"Ready","status":"True","lastTransitionTime":"2026-01-01T00:00:00Z"}]})");
  EXPECT_EQ(local_status(status, true),
            parsed(R"({"podIP":"10.0.0.5","conditions":[{"type":"Ready","status":"True"}]})"));
  EXPECT_EQ(local_status(status, false), parsed(R"({"conditions":[{"type":"Ready","status":"False"}]})"));
}

TEST(offline_checkpoint, an_outdated_status_is_not_used) {
  const checkpoint saved{{}, {}, parsed(R"({"phase":"Succeeded","containerStatuses":[{"restartCount":2}]})")};
  const auto applies = [&](std::string_view json) {
    return with_local_status(object("a", "web", json), saved)->status() == saved.status;
  };
  EXPECT_TRUE(applies(R"({"status":{"phase":"Running","containerStatuses":[{"restartCount":2}]}})"));
  EXPECT_FALSE(applies(R"({"status":{"phase":"Running","containerStatuses":[{"restartCount":3}]}})"));
  EXPECT_FALSE(applies(R"({"status":{"phase":"Failed"}})"));
}

} // namespace
} // namespace troupe::policies::offline
