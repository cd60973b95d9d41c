#include "policies/controller_manager/stateful_set/stateful_set.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {

namespace {

/// "r": the revision, then how it is: ready since an hour, ready since now, pending, or going.
api::object_ptr counted_pod(std::string_view revision, std::string_view how) {
  auto since = how == "ready" ? "2026-11-22T11:00:00Z" : "2026-11-22T12:00:00Z";
  bool ready = how != "pending";
  return object(fmt::format("{{'metadata':{{'labels':{{'controller-revision-hash':'{}'}}{}}},'status':{{'phase':'{}',"
                            "'conditions':[{{'type':'Ready','status':'{}','lastTransitionTime':'{}'}}]}}}}",
                            revision, how == "going" ? ",'deletionTimestamp':'x'" : "", ready ? "Running" : "Pending",
                            ready ? "True" : "False", since));
}

TEST(stateful_set_status, counts_pods_and_completes_rollouts) {
  struct {
    std::string_view name, strategy;
    std::vector<api::object_ptr> pods;
    std::string_view counts; ///< replicas, ready, available, current, updated; current revision
  } cases[] = {
      {"none", "RollingUpdate", {}, "0 0 0 0 0 old"},
      {"in between", "RollingUpdate", {counted_pod("old", "ready"), counted_pod("new", "fresh")}, "2 2 1 1 1 old"},
      {"one that goes is of no revision", "RollingUpdate", {counted_pod("old", "going"), counted_pod("new", "pending")},
       "2 1 0 0 1 old"},
      {"complete", "RollingUpdate", {counted_pod("new", "ready"), counted_pod("new", "fresh")}, "2 2 1 2 2 new"},
      {"not ready", "RollingUpdate", {counted_pod("new", "ready"), counted_pod("new", "pending")}, "2 1 1 0 2 old"},
      {"complete after manual deletions", "OnDelete", {counted_pod("new", "ready"), counted_pod("new", "ready")},
       "2 2 2 2 2 new"},
  };
  revision_choice between;
  between.current = "old";
  between.update = "new";
  between.collisions = 3;
  for (auto& c : cases) {
    auto set = object(fmt::format("{{'metadata':{{'generation':7}},'spec':{{'replicas':2,'minReadySeconds':60,"
                                  "'updateStrategy':{{'type':'{}'}}}}}}", c.strategy));
    auto s = stateful_status(*set, between, c.pods, noon());
    auto count = [&](std::string_view field) { return api::int_at(s, {field}); };
    EXPECT_EQ(fmt::format("{} {} {} {} {} {}", count("replicas"), count("readyReplicas"), count("availableReplicas"),
                          count("currentReplicas"), count("updatedReplicas"), api::string_at(s, {"currentRevision"})),
              c.counts)
        << c.name;
    EXPECT_EQ(api::string_at(s, {"updateRevision"}), "new");
    EXPECT_EQ(count("observedGeneration"), 7);
    EXPECT_EQ(count("collisionCount"), 3);
  }
}

} // namespace

} // namespace troupe::policies::controllers
