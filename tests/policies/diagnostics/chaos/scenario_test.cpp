#include "policies/diagnostics/chaos/scenario.hpp"
#include "policies/api/documents/document.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::chaos {
namespace {

namespace json = api::json;

error_or<scenario> read(const char* text) { return read_scenario(json::parse(text).as_object()); }

TEST(read_scenario, reads_every_field) {
  auto s = read(R"({"name":"n","description":"d","cluster":{"controlPlane":1,"workers":2},"run":"10s","ready":"20s",
    "converge":"1m30s","workload":{"registers":{"keys":2,"clients":3,"every":"50ms"},
    "rollouts":{"deployments":1,"replicas":7,"every":"2s"},"namespaces":{"every":"3s","objects":1},
    "watches":{"clients":5,"every":"1s"},"guards":{"every":"4s"},"strangers":{"pods":2},"statefulSets":{"replicas":5},"jobs":{"pods":4},
    "daemonSets":{"every":"7s"},"autoscalers":{"every":"30s"},
    "handwritten":{"sets":3},"steady":{"replicas":6}},
    "faults":{"random":{"every":"4s","shortest":"1s","longest":"2s","kinds":{"crash":3,"oneWay":1},"controlPlanePercent":10},
    "schedule":[{"at":"1s","for":"2s","fault":"cut","node":"master1","other":"worker3"},
    {"at":"2s","for":"2s","fault":"split","side":["worker2"]},{"at":"3s","for":"1s","fault":"slow","by":"100ms"},
    {"at":"4s","for":"1s","fault":"slowActor","node":"worker2","actor":"kubelet","by":"50ms"},
    {"at":"5s","for":"1s","fault":"skew","node":"worker2","by":"-2s"},
    {"at":"6s","for":"1s","fault":"loss","node":"master1","by":"20%"}]},
    "checks":["writes","leaders"]})");
  ASSERT_TRUE(s) << s.error();
  EXPECT_EQ(s->cluster.workers, 2u);
  EXPECT_EQ(s->run_ms, 10'000u);
  EXPECT_EQ(s->converge_ms, 90'000u);
  EXPECT_EQ(s->load.registers.every_ms, 50u);
  EXPECT_EQ(s->load.rollouts.replicas, 7u);
  EXPECT_EQ(s->load.namespaces.objects, 1u);
  EXPECT_EQ(s->random.weights.at(fault_kind::one_way), 1u);
  EXPECT_EQ(s->load.watches.clients, 5u);
  EXPECT_EQ(s->load.guards.every_ms, 4'000u);
  EXPECT_EQ(s->load.strangers.pods, 2u);
  EXPECT_EQ(s->load.handwritten.sets, 3u);
  EXPECT_EQ(s->load.steady.deployments, 1u);
  EXPECT_EQ(s->load.steady.replicas, 6u);
  EXPECT_EQ(s->load.identities.sets, 1u);
  EXPECT_EQ(s->load.identities.replicas, 5u);
  EXPECT_EQ(s->load.jobs.every_ms, 10'000u);
  EXPECT_EQ(s->load.jobs.pods, 4u);
  EXPECT_EQ(s->load.daemons.sets, 1u);
  EXPECT_EQ(s->load.daemons.every_ms, 7'000u);
  EXPECT_EQ(s->load.autoscalers.sets, 1u);
  EXPECT_EQ(s->load.autoscalers.every_ms, 30'000u);
  ASSERT_EQ(s->schedule.size(), 6u);
  EXPECT_EQ(s->schedule[5].percent, 20u);
  EXPECT_EQ(s->schedule[3].actor, "kubelet");
  EXPECT_EQ(s->schedule[4].amount_ms, -2'000);
  EXPECT_EQ(s->schedule[0].other, 3u);
  EXPECT_EQ(s->schedule[1].side, std::set<std::uint64_t>{2});
  EXPECT_EQ(s->schedule[2].amount_ms, 100);
  EXPECT_TRUE(checks(*s, "writes"));
  EXPECT_FALSE(checks(*s, "members"));
}

TEST(read_scenario, names_what_is_wrong) {
  struct bad {
    const char *text, *why;
  };
  for (auto& [text, why] : {
           bad{R"({})", "name is missing"},
           bad{R"({"name":1})", "name is not a string; put it in quotes"},
           bad{R"({"name":"n","speed":1})", "speed is not a known field; valid values: "},
           bad{R"({"name":"n","run":"fast"})", "run is not a duration such as 90s"},
           bad{R"({"name":"n","cluster":{"controlPlane":0}})", "cluster.controlPlane is not a number from 1 to 10000"},
           bad{R"({"name":"n","checks":["luck"]})",
               "checks has a check that does not exist; valid values: access, "},
           bad{R"({"name":"n","faults":{"random":{"kinds":{"fire":1}}}})",
               "faults.random.kinds.fire is not a known fault; valid values: crash, "},
           bad{R"({"name":"n","faults":{"random":{"shortest":"2s","longest":"1s"}}})",
               "faults.random has faults whose maximum duration is less than their minimum"},
           bad{R"({"name":"n","faults":{"schedule":[{"at":"1s","fault":"loss","node":"master1"}]}})",
               "faults.schedule[0] has a loss without a percentage such as 20%"},
           bad{R"({"name":"n","faults":{"schedule":[{"at":"1s","fault":"pause","node":"master1","by":"5%"}]}})",
               "faults.schedule[0] has a percentage on a fault that is not a loss"},
           bad{R"({"name":"n","faults":{"schedule":[{"at":"1s","fault":"crash"}]}})",
               "faults.schedule[0] has a fault without a node"},
           bad{R"({"name":"n","faults":{"schedule":[{"at":"1s","fault":"cut","node":"master1"}]}})",
               "faults.schedule[0] has a fault between two nodes without the second node"},
           bad{R"({"name":"n","faults":{"schedule":[{"at":"1s","fault":"bitRot","node":"worker4"}]}})",
               "faults.schedule[0] has a disk fault on a node without a store"},
           bad{R"({"name":"n","faults":{"schedule":[{"at":"1s","fault":"slowActor","node":"worker4"}]}})",
               "faults.schedule[0] has a slow actor without the actor's name"},
           bad{R"({"name":"n","faults":{"schedule":[{"at":"1s","fault":"crash","node":"worker1"}]}})",
               "faults.schedule[0].node is not a node of the cluster: nodes are named master<n> and worker<n>"},
       }) {
    auto s = read(text);
    ASSERT_FALSE(s) << text;
    EXPECT_TRUE(s.error().message().starts_with(why)) << s.error();
  }
}

TEST(read_scenario, takes_words_in_any_case_and_numbers_in_quotes) {
  auto s = read(R"({"name":"n","cluster":{"workers":"7","runtime":"Embedded"},"checks":["Writes"],
    "faults":{"random":{"kinds":{"slow-disk":1}},"schedule":[{"at":"1s","fault":"OneWay","node":"master1","other":"master2"}]}})");
  ASSERT_TRUE(s) << s.error();
  EXPECT_EQ(s->cluster.workers, 7u);
  EXPECT_EQ(s->cluster.pods, pod_kind::embedded);
  EXPECT_TRUE(checks(*s, "writes"));
  EXPECT_TRUE(s->random.weights.contains(fault_kind::slow_disk));
  EXPECT_EQ(s->schedule.at(0).what, fault_kind::one_way);
  EXPECT_FALSE(read(R"({"name":"n","cluster":{"workers":"7x"}})"));
}

TEST(read_scenario, says_where_a_field_stands) {
  auto document =
      documents::document::read("name: crashes\nfaults:\n  schedule:\n  - {at: 1s, fault: crsh, node: master1}\n");
  ASSERT_TRUE(document);
  auto s = read_scenario(*document);
  ASSERT_FALSE(s);
  EXPECT_EQ(s.error().message(),
            "line 4, column 14: faults.schedule[0].fault is not a known fault; did you mean crash?");
}

} // namespace
} // namespace troupe::policies::chaos
