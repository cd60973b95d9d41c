#include "policies/controller_manager/autoscaler/horizontal_replicas.hpp"
#include "tests/policies/controller_manager/world.hpp"
#include <fmt/format.h>
#include <gtest/gtest.h>

namespace troupe::policies::controllers {
namespace {

/// One pod of a case: what it requests and uses, in thousandths of a core, and how it is.
struct pod_case {
  std::int64_t request = 1000;
  std::int64_t used = -1; ///< -1: no figures
  const char* phase = "Running";
  bool ready = true;
  int started_minutes_ago = 60;
  int changed_minutes_ago = 59; ///< its readiness
  bool deleting = false;
};

struct replicas_case {
  const char* name;
  std::int64_t replicas;
  resource_target target;
  std::vector<pod_case> pods;
  std::int64_t wanted;
  const char* error = "";
  double tolerance = 0.1;
};

std::string time_ago(int count) { return api::format_time(noon() - std::chrono::minutes(count)); }

struct target_fixture {
  std::vector<api::object_ptr> pods, metrics;
  explicit target_fixture(const std::vector<pod_case>& all) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      auto& p = all[i];
      auto request = p.request > 0 ? fmt::format("'cpu':'{}m'", p.request) : "";
      pods.push_back(object(fmt::format(
          "{{'metadata':{{'name':'p{}','namespace':'d'{}}},'spec':{{'containers':[{{'name':'c','resources':"
          "{{'requests':{{{}}}}}}}]}},'status':{{'phase':'{}','startTime':'{}','conditions':[{{'type':'Ready','status':"
          "'{}','lastTransitionTime':'{}'}}]}}}}",
          i, p.deleting ? ",'deletionTimestamp':'2026-01-01T00:00:00Z'" : "", request, p.phase,
          time_ago(p.started_minutes_ago), p.ready ? "True" : "False", time_ago(p.changed_minutes_ago))));
      if (p.used >= 0)
        metrics.push_back(
            object(fmt::format("{{'metadata':{{'name':'p{}','namespace':'d'}},'timestamp':'{}','window':'30s',"
                               "'containers':[{{'name':'c','usage':{{'cpu':'{}m','memory':'1Mi'}}}}]}}",
                               i, time_ago(0), p.used)));
    }
  }
};

const resource_target half{.resource = "cpu", .container = "", .utilization = 50};

const replicas_case cases[] = {
    {"more_load_than_wanted", 3, half, {{1000, 700}, {1000, 800}, {1000, 900}}, 5},
    {"less_load_than_wanted", 4, half, {{1000, 250}, {1000, 250}, {1000, 250}, {1000, 250}}, 2},
    {"within_tolerance", 3, half, {{1000, 540}, {1000, 540}, {1000, 540}}, 3},
    {"a_tolerance_of_its_own", 3, half, {{1000, 540}, {1000, 540}, {1000, 540}}, 4, "", 0.05},
    {"an_amount_instead_of_a_share", 2, {"cpu", "", 0, 100}, {{0, 300}, {0, 300}}, 6},
    {"of_one_container", 1, {"cpu", "c", 50, 0}, {{1000, 1000}}, 2},
    // A pod without figures uses all that it asked for where there is too little load, and nothing where too much.
    {"missing_pods_slow_growth", 3, half, {{1000, 1000}, {1000, 1000}, {1000, -1}}, 4},
    {"missing_pods_hold_shrinking", 3, half, {{1000, 100}, {1000, 100}, {1000, -1}}, 3},
    {"missing_pods_at_a_target_above_the_request", 2, {"cpu", "", 200, 0}, {{1000, 100}, {1000, -1}}, 2},
    // A pod that starts uses much, which says nothing.
    {"pending_pods_count_as_idle", 3, half, {{1000, 800}, {1000, -1, "Pending"}, {1000, -1, "Pending"}}, 3},
    {"unready_pods_count_as_idle", 2, half, {{1000, 900}, {1000, 4000, "Running", false, 2, 1}}, 2},
    {"ready_for_less_than_a_window", 2, half, {{1000, 900}, {1000, 4000, "Running", true, 2, 0}}, 2},
    {"unready_after_having_been_ready", 2, half, {{1000, 1000}, {1000, 1000, "Running", false, 60, 5}}, 4},
    {"never_ready", 2, half, {{1000, 900}, {1000, 4000, "Running", false, 60, 60}}, 2},
    {"failed_and_leaving_pods_do_not_count",
     2,
     half,
     {{1000, 500}, {1000, 500}, {1000, 4000, "Failed"}, {1000, 4000, "Running", true, 60, 59, true}},
     2},
    {"no_figures",
     1,
     half,
     {{1000, -1}},
     0,
     "unable to get metrics for resource cpu: no metrics returned from resource metrics API"},
    {"no_figures_of_the_resource",
     1,
     {"ephemeral-storage", "", 50, 0},
     {{1000, 900}},
     0,
     "did not receive metrics for targeted pods (pods might be unready)"},
    {"only_young_pods",
     1,
     half,
     {{1000, 900, "Running", false, 1, 1}},
     0,
     "did not receive metrics for targeted pods (pods might be unready)"},
    {"no_request", 1, half, {{0, 900}}, 0, "missing request for cpu in container c of Pod p0"},
    {"no_such_container",
     1,
     {"cpu", "x", 50, 0},
     {{1000, 900}},
     0,
     "unable to get metrics for resource cpu: failed to get container metrics: container x not present in metrics for "
     "pod d/p0"},
};

class horizontal_replicas : public testing::TestWithParam<replicas_case> {};
INSTANTIATE_TEST_SUITE_P(all, horizontal_replicas, testing::ValuesIn(cases),
                         [](auto& each) { return std::string(each.param.name); });

TEST_P(horizontal_replicas, are_those_of_kubernetes) {
  auto& c = GetParam();
  target_fixture t(c.pods);
  auto got = propose_replicas(c.target, {c.replicas, t.pods, std::span<const api::object_ptr>(t.metrics)},
                              {c.tolerance, c.tolerance}, {}, noon());
  if (*c.error) {
    ASSERT_FALSE(got);
    EXPECT_EQ(got.error().message(), c.error);
  } else {
    ASSERT_TRUE(got) << got.error();
    EXPECT_EQ(got->replicas, c.wanted);
  }
}

TEST(horizontal_replicas_figures, are_shares_of_what_the_pod_requests_as_a_whole) {
  target_fixture t({{1000, 800}});
  auto proposed = [&](const char* resources) {
    auto body = t.pods[0]->body();
    api::set_at(body, {"spec", "resources"}, document(resources));
    std::vector<api::object_ptr> pods{api::object::make(std::move(body))};
    return propose_replicas(half, {1, pods, std::span<const api::object_ptr>(t.metrics)}, {}, {}, noon())->utilization;
  };
  EXPECT_EQ(proposed("{'requests':{'cpu':'2'}}"), 40);
  EXPECT_EQ(proposed("{'requests':{'memory':'1Gi'}}"), 80) << "of CPU time it says nothing: its containers do";
}

TEST(horizontal_replicas_figures, tell_what_was_measured) {
  target_fixture t({{1000, 300}, {1000, 500}});
  auto got = propose_replicas(half, {2, t.pods, std::span<const api::object_ptr>(t.metrics)}, {}, {}, noon());
  ASSERT_TRUE(got);
  EXPECT_EQ(got->utilization, 40);
  EXPECT_EQ(got->average_milli, 400);
}

} // namespace
} // namespace troupe::policies::controllers
